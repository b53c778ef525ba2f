// Calls of a program that end, or say what is wrong, instead of waiting or granting too much.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AgentId } from '@myelin/identity'
import type { VaultRule } from '@myelin/vault'
import { pair } from '../copies.ts'
import { VaultHomes } from './vault-homes.ts'

test('a caller that disposes of a vault does not close it for the others', async () => {
  await using homes = new VaultHomes()
  const alice = await homes.start()
  {
    await using notes = await alice.vault.open('notes')
    void notes.set('first', 1)
  }
  await using notes = await alice.vault.open('notes')
  assert.equal(notes.get('first'), 1)
  await notes.set('second', 2)
  assert.deepEqual((await (await homes.start()).vault.get('notes')).keys(), ['first', 'second'])
  await assert.rejects(notes.set('third', 3), /closed/)
})

test('the wait for an offer ends when the agent closes, and never begins for a name as founder', async () => {
  await using homes = new VaultHomes()
  const alice = await homes.start()
  const named = { from: 'bob' as AgentId }
  await assert.rejects(alice.vault.join('notes', named), /"bob" is no id/)
  await assert.rejects(alice.vault.decline('notes', named), /"bob" is no id/)
  const joining = assert.rejects(alice.vault.join('notes'), /the agent is closed/)
  await alice.vault.open('other')
  await alice.close()
  await joining
})

test('a grant with a misspelt limit, a wrong right or a name is refused, and grants nothing', async () => {
  const { alice } = await pair()
  const [[bob, before]] = [...alice.members()] as [[AgentId, readonly VaultRule[]]]
  const refused = (agent: string, rules: unknown, message: RegExp) =>
    assert.rejects(alice.permit(agent as AgentId, rules as VaultRule[]), {
      code: 'VAULT_INPUT',
      message,
    })
  await refused(bob, [{ may: ['read', 'write'], prefixes: ['task/'] }], /no field "prefixes"/)
  await refused(bob, [{ may: ['read'], forMs: 1000 }], /no field "forMs"/)
  for (const rule of ['read', null, { may: ['reed'] }]) await refused(bob, [rule], /not valid/)
  await refused(bob, undefined, /an array/)
  await refused('bob', [{ may: ['read'] }], /no id/)
  assert.deepEqual(alice.members().get(bob), before)
})

test('clean needs an age, which may be longer than the clock has run', async () => {
  const { alice } = await pair()
  for (const age of [undefined, Number.NaN])
    await assert.rejects(alice.clean(age as number), { code: 'VAULT_INPUT' })
  assert.deepEqual(await alice.clean(Number.POSITIVE_INFINITY), { batches: 0, removed: 0 })
})

test('a reader of changes can be ended while it waits', async () => {
  const { alice } = await pair()
  const changes = alice.changes()
  const waiting = changes.next()
  await changes[Symbol.asyncDispose]()
  assert.equal((await waiting).done, true)
})
