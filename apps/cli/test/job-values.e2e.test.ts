// The commands carry every value that a job may hold, however long it is as JSON.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { folder } from '@myelin/fixtures/command/job-folder'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { createAgent } from '@myelin/node'

/** A text has a head of five bytes, and JSON writes six for each of these characters. */
const largest = '\u0001'.repeat(8 * 2 ** 20 - 5)

test('the largest input reaches a command, and a larger one is refused by name', async (t) => {
  const { start, place } = await folder(t)
  await start('work', 'q', '--', 'wc', '-c').line(/working on/)
  const submit = (input: string, form: string) =>
    runMyelin(['job', 'submit', 'q', '-', '--wait', '--as', form], { ...place, input })
  assert.equal(Number((await submit(largest, 'text')).stdout), largest.length)
  assert.match((await submit(`${largest}x`, 'text')).stderr, /input has 8388609 bytes.* 8 MiB/)
  const items = `[${'1,'.repeat(2 ** 21)}1]\n`
  assert.equal(Number((await submit(items, 'json')).stdout), items.length)
})

test('the largest result is written, whether the agent runs or not', async (t) => {
  const { run, start, place } = await folder(t)
  await using agent = await createAgent({ home: join(place.cwd, '.myelin') })
  agent.jobs.work('q', () => largest)
  const job = await agent.jobs.submit('q')
  await job.result()
  await agent.close()
  for (const isRunning of [false, true]) {
    if (isRunning) await start('up', '--json').line(/"ready"/)
    const { stdout, stderr } = await run('job', 'watch', job.id, '--wait')
    assert.ok(stdout === largest, stderr)
  }
})
