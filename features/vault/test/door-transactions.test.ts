// Transactions that last from call to call, and callers that leave or err between the calls.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { CallBasics } from '@myelin/feature'
import { beginTransaction, commit, readInTransaction } from '../src/feature/door-transactions.ts'
import { Copies } from './copies.ts'

const slow = { tags: ['slow'] }
const adding = (value: unknown) => ({
  vault: 'v',
  key: 'n',
  changes: [{ kind: 'add', key: 'n', value } as const],
})
const inFirst = (value: unknown) => ({ ...adding(value), transaction: 1 })

function caller() {
  const stop = new AbortController()
  return {
    signal: stop.signal,
    connection: stop.signal,
    leave: () => stop.abort(),
  } as CallBasics & { leave(): void }
}

/** A transaction that has added 1. */
async function begun() {
  const [vault, call] = [new Copies().open(), caller()]
  await beginTransaction(vault, { vault: 'v' }, call)
  assert.deepEqual(
    [readInTransaction(vault, inFirst(1), call).value, vault.get('n')],
    [1, undefined],
  )
  return { vault, call }
}

test(
  'a transaction is committed once, by its own connection and in its own vault',
  slow,
  async () => {
    const { vault, call } = await begun()
    await assert.rejects(commit(vault, inFirst(10), caller()), /has ended/)
    await assert.rejects(commit(new Copies('other').open(), inFirst(10), call), /has ended/)
    await Promise.all([
      commit(vault, inFirst(2), call),
      assert.rejects(commit(vault, inFirst(10), call), /was committed/),
    ])
    assert.equal(vault.get('n'), 3)
  },
)

test('a refused change ends its transaction with all changes before it', slow, async () => {
  const { vault, call } = await begun()
  assert.throws(() => readInTransaction(vault, inFirst('many'), call))
  await assert.rejects(commit(vault, inFirst(2), call), /has ended/)
  await commit(vault, adding(10), call)
  assert.equal(vault.get('n'), 10)
})

test(
  'callers that leave, in their turn or before it, store nothing and hold up no other',
  slow,
  async () => {
    const [{ vault, call }, next] = [await begun(), caller()]
    const waiting = beginTransaction(vault, { vault: 'v' }, next)
    const last = commit(vault, adding(10), caller())
    next.leave()
    await assert.rejects(waiting, { name: 'AbortError' })
    call.leave()
    await last
    assert.equal(vault.get('n'), 10)
  },
)
