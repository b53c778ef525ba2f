// An agent loop at the size of days of work.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { nats, redis, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import type { RunningJob } from '@myelin/node'
import { brokerCast } from './broker-cast.ts'
import { keeperCast } from './suite.ts'

const turns = 3000

const stores = [
  { name: 'SQLite', skip: false, cast: keeperCast },
  ...(await Promise.all(
    [redis, nats].map(async (kind) => {
      const server = await sharedServer(kind)
      return { ...kind, cast: (t: TestContext) => brokerCast(t, server.url) }
    }),
  )),
]

for (const { name, skip, cast } of stores)
  test(`${name}: 3,000 turns with a growing history, a rate limit, failures and deploys`, {
    skip,
    tags: ['slow'],
    timeout: 600_000,
  }, async (t) => {
    const { manager, submitter, hand } = await cast(t)
    await manager.jobs.setRateLimit('model', { starts: 25, periodMs: 100 })
    const answered: number[] = []
    let [calls, failures, deploys] = [0, 0, 0]
    const askModel = (history: readonly string[]) => {
      if (++calls % 50 === 0) throw new Error(`overloaded ${++failures}`)
      answered.push(history.length)
      return `${history.length} `.padEnd(4000, 'x')
    }
    const handler = async ({ step }: RunningJob) => {
      const history: string[] = []
      for (let turn = 0; turn < turns; turn += 1) {
        history.push(await step(`model ${turn}`, () => askModel(history), { rateLimit: 'model' }))
        if (turn === 100 * deploys + 99) deploy()
      }
      return history.every((text, turn) => text.startsWith(`${turn} `)) && history.length
    }
    let worker = hand.jobs.work('agent', handler)
    const deploy = () => {
      deploys += 1
      void worker.close({ drainMs: 0 })
      worker = hand.jobs.work('agent', handler)
    }
    // The default delays add up to a minute, which one store is enough to show.
    const options = name === 'SQLite' ? {} : { backoffMs: 10 }
    const job = await submitter.jobs.submit('agent', 'a task', options)
    assert.equal(await job.result(), turns)
    assert.deepEqual([deploys, new Set(answered).size], [30, turns])
    assert.ok(failures >= 60, `${failures} failures`)
    // A deploy can cut off one step.
    assert.ok(answered.length <= turns + deploys, `${answered.length} answers`)
  })
