// The heartbeat of a worker at a broker, by which others find its jobs when it is lost.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { systemRandom } from '@myelin/base/system'
import { VirtualClock } from '@myelin/testkit'
import type { Consumer } from '../src/backend.ts'
import { BrokerSource, type SourceParts } from '../src/brokers/broker-source.ts'

const leaseMs = 3000

/** A worker whose second beat waits for the broker. */
async function heldUp() {
  const clock = new VirtualClock()
  const heartbeats: string[] = []
  const back = Promise.withResolvers<void>()
  const listening = () => ({ ready: Promise.resolve(), [Symbol.dispose]: () => {} })
  const broker = { feed: listening, onRevoked: listening }
  const use = async (call: () => unknown) => {
    if (heartbeats.length > 0) await back.promise
    return call()
  }
  let registrationsCount = 0
  const parts = {
    self: 'agent',
    leaseMs,
    random: systemRandom,
    records: { link: { clock, broker, use, resets: new Set() } },
    exchange: { isRevoked: () => false },
    maintenance: { members: new Set() },
    registry: {
      newName: () => `worker-${++registrationsCount}`,
      beat: async (registration: string) => void heartbeats.push(registration),
      get: async () => [],
    },
  }
  const source = new BrokerSource({ queue: 'q' } as Consumer, parts as unknown as SourceParts)
  await turn()
  await clock.advance(leaseMs / 2)
  const resume = async () => {
    back.resolve()
    await turn()
  }
  return { clock, heartbeats, source, resume }
}

test('a worker keeps its registration beyond its lease, because it keeps its attempts', async () => {
  const { clock, heartbeats, source, resume } = await heldUp()
  await clock.advance(leaseMs)
  await resume()
  source.tick({ names: [], flags: new Set() }, false)
  await turn()
  assert.deepEqual(heartbeats, ['worker-1', 'worker-1', 'worker-1'])
})

test('a beat that outlasts the close of its worker leaves the last heartbeat', async () => {
  const { heartbeats, source, resume } = await heldUp()
  source.close()
  await resume()
  assert.deepEqual(heartbeats, ['worker-1'])
})
