import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import type { WorkerAgent } from '@myelin/fabric'
import { defaultPlan, runSwarmCoordinator, runSwarmWorker, testDigits } from '@myelin/learning'
import { createAgent } from '@myelin/node'

const ports = { clock: systemClock, random: systemRandom, logger: silentLogger }

/** Trains one round with one worker, and returns all that the worker has sent, as JSON. */
async function sentWith(privacy?: { readonly noise: number }): Promise<string> {
  const budget = privacy && { privacy: { ...privacy, clip: 1, epsilon: 100, delta: 1e-5 } }
  const size = { workers: 1, rounds: 1, examples: 100, epochs: 1, testExamples: 50 }
  const plan = { ...defaultPlan, ...size, ...budget }
  const name = `chief-${privacy?.noise ?? 0}`
  await using chief = await createAgent({ name, listen: [`/memory/${name}`] })
  await using worker = await createAgent({ name: 'worker' })
  const coordinator = await worker.join(await chief.invite({ roles: ['worker'] }), {
    roles: ['coordinator'],
  })
  const sent: unknown[] = []
  const agent: WorkerAgent = {
    connect: worker.connect,
    request: (to, type, payload, options) => {
      sent.push({ type, ...(payload as object), data: 'weights' })
      return worker.request(to, type, payload, options)
    },
    send: (async (to: string, type: string, payload: object) => {
      sent.push({ type, ...payload })
      await worker.send(to, type, payload)
    }) as WorkerAgent['send'],
  }
  const stop = new AbortController()
  const { signal } = stop
  const working = runSwarmWorker({ agent, coordinator, signal, ...ports })
  const parts = { agent: chief, plan, test: testDigits(plan), store: memoryStore(), signal }
  await runSwarmCoordinator({ ...parts, ...ports })
  stop.abort()
  await working
  return JSON.stringify(sent)
}

test('a worker that hides its examples does not report how well it has learned them', {
  tags: ['slow'],
}, async () => {
  assert.match(await sentWith(), /neural-update.*"loss":/)
  const hidden = await sentWith({ noise: 2 })
  assert.match(hidden, /neural-update/)
  assert.doesNotMatch(hidden, /loss|accuracy|seconds/)
})
