// Readers of changes over random histories of three writers, with revocations, cleaning and late keys.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AgentKeys } from '@myelin/identity'
import { DataKeys, type Vault } from '@myelin/vault'
import * as fc from 'fast-check'
import { Copies, pull } from '../copies.ts'
import { Reader } from './readers.ts'

const writes = ['set', 'delete', 'add', 'append'] as const
const others = ['pull', 'pull', 'pull', 'read'] as const
const troubles = ['revoke', 'narrow', 'admit', 'keys', 'clean'] as const

const stepsOf = (kinds: readonly string[]) =>
  fc.array(
    fc.record({
      kind: fc.constantFrom(...kinds),
      at: fc.nat(2),
      from: fc.nat(2),
      key: fc.constantFrom('a', 'b'),
      amount: fc.nat(99),
      waitMs: fc.nat(2),
    }),
    { maxLength: 40, size: 'max' },
  )

type Steps = ReturnType<typeof stepsOf> extends fc.Arbitrary<infer Value> ? Value : never

async function play(steps: Steps, begin: (vaults: readonly Vault[]) => void = () => {}) {
  const copies = new Copies()
  const members = [0, 1, 2].map(() => {
    const [keys, dataKeys] = [AgentKeys.generate(copies.random), new DataKeys([[1, copies.key]])]
    const vault = copies.open({ keys, dataKeys })
    return { vault, dataKeys, agent: keys.agent, quick: new Reader(vault), slow: new Reader(vault) }
  })
  const [founder, ...rest] = members as [(typeof members)[0], ...typeof members]
  for (const { agent } of rest) await founder.vault.permit(agent, [{ may: ['read', 'write'] }])
  for (const { vault } of rest) pull(vault, founder.vault)
  begin(members.map(({ vault }) => vault))
  const giveKeys = ({ vault, dataKeys }: typeof founder) => {
    for (const key of founder.dataKeys.entries()) dataKeys.add(...key)
    vault.keysArrived()
  }
  for (const { kind, at, from, key, amount, waitMs } of steps) {
    const member = members[at] as typeof founder
    const { vault, agent } = member
    copies.clock.nowMs += waitMs
    const acts: Record<string, () => unknown> = {
      set: () => vault.set(key, amount),
      delete: () => vault.delete(key),
      add: () => vault.add(key, amount),
      append: () => vault.append(key, Uint8Array.of(amount)),
      pull: () => pull(vault, (members[from] as typeof founder).vault),
      read: () => member.quick.read(),
      revoke: () => at > 0 && founder.vault.permit(agent, []),
      narrow: () =>
        at > 0 && founder.vault.permit(agent, [{ may: ['read', 'write'], prefix: key }]),
      admit: () => at > 0 && founder.vault.permit(agent, [{ may: ['read', 'write'] }]),
      keys: () => giveKeys(member),
      clean: () => vault.clean(0),
    }
    // Some writes are refused.
    await Promise.try(acts[kind] as () => unknown).catch((error) =>
      assert.match(error.code, /^VAULT_/),
    )
  }
  for (const member of rest) giveKeys(member)
  return members
}

test('each change has what get gave right after it', { tags: ['slow'] }, async () => {
  await fc.assert(
    fc.property(stepsOf([...writes, ...others]), async (steps) => {
      const seen = new Map<Vault, Map<string, unknown>>()
      const members = await play(steps, (vaults) => {
        for (const vault of vaults) {
          const values = new Map<string, unknown>()
          seen.set(vault, values)
          vault.watch(({ taken }) => {
            for (const key of ['a', 'b']) values.set(`${taken.place}${key}`, vault.get(key))
          })
        }
      })
      for (const { vault, quick, slow } of members) {
        await Promise.all([quick.read(), slow.read()])
        assert.deepEqual(slow.all, quick.all)
        slow.assertEqual()
        for (const { kind, key, value, place } of slow.all)
          if (kind !== 'append') assert.equal(value, seen.get(vault)?.get(`${place}${key}`))
        const middle = slow.all.length >> 1
        const resumed = new Reader(vault, { after: slow.all[middle]?.cursor })
        await resumed.read()
        assert.deepEqual(resumed.all, slow.all.slice(middle + 1))
      }
    }),
    { seed: 16, numRuns: 60 },
  )
})

test('readers end on the entries, whatever stops counting or is cleaned', {
  tags: ['slow'],
}, async () => {
  await fc.assert(
    fc.property(
      stepsOf([...writes, ...writes, ...others, ...others, ...troubles]),
      async (steps) => {
        for (const { vault, quick, slow } of await play(steps))
          for (const reader of [quick, slow, new Reader(vault, { after: '' })]) {
            await reader.read()
            // These copies have no exchange to fetch a cleaned value that counts again.
            reader.assertEqual({
              except: ['a', 'b'].filter((key) => vault.lacks.of(key) === 'values'),
            })
          }
      },
    ),
    { seed: 16, numRuns: 60 },
  )
})

test('corrected entries are those that all batches give when merged anew', {
  tags: ['slow'],
}, async () => {
  const kinds = [...writes, ...others, 'pull', 'revoke', 'narrow', 'admit', 'keys']
  const entriesOf = (vault: Vault) =>
    vault.keys().map((key) => [key, vault.get(key), vault.updates(key)])
  await fc.assert(
    fc.property(stepsOf(kinds), async (steps) => {
      for (const { vault } of await play(steps)) {
        const corrected = entriesOf(vault)
        vault.mergeAgain()
        assert.deepEqual(corrected, entriesOf(vault))
      }
    }),
    { seed: 16, numRuns: 60 },
  )
})
