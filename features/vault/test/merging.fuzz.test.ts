// What makes copies mergeable, over random histories: the order of batches, and how often they come,
// makes no difference, and effects never come before their causes.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AgentKeys } from '@myelin/identity'
import { verifies } from '@myelin/testkit'
import * as fc from 'fast-check'
import type { Vault } from '../src/vault.ts'
import { Copies, pull } from './copies.ts'

const writers = 3
const keys = ['a', 'b', 'c']

const step = fc.oneof(
  fc.record({
    kind: fc.constantFrom('set', 'delete', 'add'),
    at: fc.nat(writers - 1),
    key: fc.constantFrom(...keys),
    amount: fc.integer({ min: -9, max: 9 }),
    waitMs: fc.nat(3),
  }),
  fc.record({ kind: fc.constant('pull'), at: fc.nat(writers - 1), from: fc.nat(writers - 1) }),
)

interface Step {
  readonly kind: string
  readonly at: number
  readonly from?: number
  readonly key?: string
  readonly amount?: number
  readonly waitMs?: number
}

async function play(steps: readonly Step[]): Promise<{ copies: Copies; vaults: Vault[] }> {
  const copies = new Copies()
  const founder = copies.open()
  const others = Array.from({ length: writers - 1 }, () => AgentKeys.generate(copies.random))
  for (const { agent } of others) await founder.permit(agent, [{ may: ['read', 'write'] }])
  const vaults = [founder, ...others.map((one) => copies.open({ keys: one }))]
  for (const vault of vaults) pull(vault, founder)
  for (const { kind, at, from = 0, key = '', amount = 0, waitMs = 0 } of steps) {
    const vault = vaults[at] as Vault
    copies.clock.nowMs += waitMs
    if (kind === 'pull') pull(vault, vaults[from] as Vault)
    else if (kind === 'set') await vault.set(key, amount)
    else if (kind === 'delete') await vault.delete(key)
    else await vault.add(key, amount)
  }
  return { copies, vaults }
}

const entriesOf = (vault: Vault) => Object.fromEntries(keys.map((key) => [key, vault.get(key)]))

test('copies that have everything are equal, whoever gave it to them', async () => {
  verifies('R233', 'R237')
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), async (steps) => {
      const { copies, vaults } = await play(steps)
      const [a, b, c] = vaults as [Vault, Vault, Vault]
      // Twice, because the first copies meet before the last one has told anything.
      for (let round = 0; round < 2; round += 1)
        for (const [to, from] of [
          [a, b],
          [b, c],
          [c, a],
          [a, c],
          [b, a],
        ] as const)
          pull(to, from)
      const late = copies.open()
      for (const vault of [c, a, c]) pull(late, vault)
      for (const vault of [b, c, late]) assert.deepEqual(entriesOf(vault), entriesOf(a))
    }),
    { seed: 22, numRuns: 60 },
  )
})

test('a counter is its newest value plus all amounts that are dated later', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 20, maxLength: 40 }), async (given) => {
      // No two changes have the same time, so their order is that of the steps.
      const steps: Step[] = given.map((one) => ({ ...one, key: 'a', waitMs: 1000 }))
      const { vaults } = await play(steps)
      let expected: number | undefined
      for (const { kind, amount = 0 } of steps)
        if (kind === 'add') expected = (expected ?? 0) + amount
        else if (kind !== 'pull') expected = kind === 'set' ? amount : undefined
      for (const to of [...vaults, ...vaults]) for (const from of vaults) pull(to, from)
      for (const vault of vaults) assert.equal(vault.get('a'), expected)
    }),
    { seed: 23, numRuns: 25 },
  )
})

test('a copy takes a batch only after everything that its writer had seen', async () => {
  verifies('R237')
  const { vaults } = await play([])
  const [a, b, c] = vaults as [Vault, Vault, Vault]
  await a.set('a', 1)
  pull(b, a)
  await b.set('a', 2)
  const batches = b.replica.lackedBy(c.replica.logs.heads(), { limit: 10 })
  assert.equal(batches.length, 2)
  const effectOnly = { ...b.replica, lackedBy: () => batches.slice(1), logs: b.replica.logs }
  assert.deepEqual(pull(c, { ...b, replica: effectOnly } as unknown as Vault), ['batch_missing'])
  assert.equal(c.get('a'), undefined)
  pull(c, b)
  assert.equal(c.get('a'), 2)
})
