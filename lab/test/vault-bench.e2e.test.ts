import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bench as vault } from '../bench/vault.bench.ts'
import { bench as vaultSize } from '../bench/vault-size.bench.ts'

test('the bench "vault" sends more to settle conflicts than to find them', async () => {
  const { rows } = await vault.run({ isQuick: true, only: '2,000 entries' })
  const bytesOf = (start: string) => rows.find(({ metric }) => metric.startsWith(start))?.value ?? 0
  assert.ok(bytesOf('of that, to find them') > 0)
  assert.ok(bytesOf('sent to settle') > bytesOf('of that, to find them'))
})

test('in the bench "vault", a newcomer fetches no more after ten times the tasks', async () => {
  const { rows } = await vault.run({ isQuick: true, only: 'tasks and a clean' })
  const fetched = rows.filter(({ metric, goal }) => metric.startsWith('fetched') && goal)
  assert.deepEqual(
    fetched.map(({ met }) => met),
    [true, true],
  )
})

test('the bench "vault-size" sets each figure beside that of a small vault', async () => {
  const { rows } = await vaultSize.run({ isQuick: true, size: 2000 })
  assert.ok(rows.some(({ metric }) => metric === 'catching up on 100 changes, 2,000 keys'))
  assert.ok(rows.every(({ peer, ratio = 0 }) => peer === '1,000 keys' && ratio > 0))
})
