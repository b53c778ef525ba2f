// The card of a worker at a broker, by which others find its jobs when it is lost.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { systemRandom } from '@myelin/base/system'
import { VirtualClock } from '@myelin/testkit'
import { BrokerSupply, type SupplyParts } from '../src/brokers/broker-supply.ts'
import type { Taker } from '../src/place.ts'

const leaseMs = 3000

/** A worker whose second beat waits for the broker. */
async function heldUp() {
  const clock = new VirtualClock()
  const cards: string[] = []
  const back = Promise.withResolvers<void>()
  const listening = () => ({ ready: Promise.resolve(), [Symbol.dispose]: () => {} })
  const broker = { onWaiting: listening, onRevoked: listening }
  const use = async (call: () => unknown) => {
    if (cards.length > 0) await back.promise
    return call()
  }
  let shiftsCount = 0
  const parts = {
    ...{ leaseMs, random: systemRandom },
    ledger: { link: { clock, broker, use, resets: new Set() } },
    patrol: { members: new Set(), start: () => {}, bury: async () => {} },
    shifts: {
      newName: () => `shift-${++shiftsCount}`,
      beat: async (shift: string) => void cards.push(shift),
      get: async () => ({}),
    },
  }
  const supply = new BrokerSupply({ queue: 'q' } as Taker, parts as unknown as SupplyParts)
  await turn()
  await clock.advance(leaseMs / 2)
  const resume = async () => {
    back.resolve()
    await turn()
  }
  return { clock, cards, supply, resume }
}

test('a beat that outlasts the lease leaves the last card of that shift, which names its jobs', async () => {
  const { clock, cards, supply, resume } = await heldUp()
  await clock.advance(leaseMs)
  await resume()
  supply.tick([])
  await turn()
  assert.deepEqual(cards, ['shift-1', 'shift-2'])
})

test('a beat that outlasts the close of its worker leaves the last card', async () => {
  const { cards, supply, resume } = await heldUp()
  supply.close()
  await resume()
  assert.deepEqual(cards, ['shift-1'])
})
