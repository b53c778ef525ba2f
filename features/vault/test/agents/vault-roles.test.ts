// A permit for an agent that roles keep from the vault. Its offer could not arrive, and `join` would wait for ever.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { workerPair } from '@myelin/fixtures/agents/worker-pair'
import { eventually } from '@myelin/testkit'

const reading = [{ may: ['read'] }] as const
const refusal = { code: 'VAULT_FORBIDDEN', message: /nothing was permitted.*--add-role peer/ }

test('a permit for a worker fails with the missing role, and works once it has that', async () => {
  await using pair = await workerPair()
  const { boss, worker } = pair
  const vault = await boss.vault.create('plan')
  await vault.set('step', 1)
  await assert.rejects(vault.permit(worker.id, reading), refusal)
  assert.equal(vault.hasPermit(worker.id), false)
  await pair.setRoles(['worker', 'peer'])
  await vault.permit(worker.id, reading)
  assert.equal((await worker.vault.join('plan')).get('step'), 1)
})

test('a permit also fails for a worker that is away', async () => {
  await using pair = await workerPair()
  const { boss, worker } = pair
  await worker.close()
  await eventually(() => boss.peers().length === 0)
  await assert.rejects((await boss.vault.create('plan')).permit(worker.id, reading), refusal)
})

test('the permit of a worker fails, because the other agent would refuse its offer', async () => {
  await using pair = await workerPair()
  const vault = await pair.worker.vault.create('plan')
  await assert.rejects(vault.permit(pair.boss.id, reading), refusal)
  assert.equal(vault.hasPermit(pair.boss.id), false)
})

test('the rights of a member can be narrowed and ended, whatever its roles have become', async () => {
  await using pair = await workerPair()
  const { boss, worker } = pair
  const vault = await boss.vault.create('plan')
  await pair.setRoles(['peer'])
  await vault.permit(worker.id, [{ may: ['read', 'write'] }])
  await pair.setRoles(['worker'])
  await vault.permit(worker.id, reading)
  assert.equal(vault.may(worker.id, 'write'), false)
  await vault.permit(worker.id, [])
  assert.equal(vault.hasPermit(worker.id), false)
})
