// What the handler inside the agent throws when that of a program has failed.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { failureText } from '../src/feature/program-failure.ts'
import { ProgramRun } from '../src/feature/program-run.ts'
import type { RunningJob } from '../src/handler.ts'

test('a failure has the stack of its program, and never that of the agent', async () => {
  for (const isFinal of [false, true])
    for (const [error, stack] of [
      [failureText('no key', 'line 7'), 'line 7'],
      ['no key', undefined],
    ] as const) {
      const run = new ProgramRun(
        {} as RunningJob,
        { isReplay: false, replay: assert.fail, giveBack: assert.fail },
        { hasStepsVersion: true, sendNews: assert.fail, failing: () => {} },
      )
      void run.finish({ run: 1, error, isFinal }, undefined)
      await assert.rejects(run.handle().next(), { message: 'no key', stack })
    }
})

test('a call that an abort has overtaken does not act, and leaves no unhandled rejection', async () => {
  let saves = 0
  const save = () => Promise.reject(new Error(`save ${++saves}`))
  const run = new ProgramRun(
    { save } as never,
    { isReplay: false, replay: assert.fail, giveBack: assert.fail },
    {} as never,
  )
  const saving = run.save(undefined)
  const handling = run.handle().next()
  run.abort(new Error('lost'))
  run.leave()
  await assert.rejects(saving, { message: 'lost' })
  await assert.rejects(handling, { message: 'lost' })
  assert.equal(saves, 0)
})
