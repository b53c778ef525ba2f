// Agents that share a vault, over TCP on loopback and with their copies on disk.

import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { after, before, test } from 'node:test'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, verifies } from '@myelin/testkit'

const agents = new Map<string, NodeAgent>()
let folder = ''

async function start(name: string): Promise<NodeAgent> {
  const home = join(folder, name)
  const agent = await createAgent({ name, home, listen: ['/ip4/127.0.0.1/tcp/0'] })
  agents.set(name, agent)
  return agent
}

const agentOf = (name: string) => agents.get(name) as NodeAgent

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'myelin-vault-'))
  const [alice, bob] = [await start('alice'), await start('bob')]
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
})

after(async () => {
  await Promise.all([...agents.values()].map((agent) => agent.close({ drainMs: 0 })))
  await rm(folder, { recursive: true, force: true })
})

test('a vault that was shared is the same at both agents', async () => {
  const [alice, bob] = [agentOf('alice'), agentOf('bob')]
  const board = await alice.vault.open('board')
  await board.set('task/1', { title: 'write' })
  await board.permit(bob.id, [{ may: ['read', 'write'] }])
  const copy = await bob.vault.join('board')
  assert.deepEqual(copy.get('task/1'), { title: 'write' })
  await copy.set('task/2', { title: 'test' })
  await eventually(() => board.get('task/2') !== undefined)
  await board.add('done')
  await eventually(() => copy.get('done') === 1)
})

test('changes that were made apart are merged when the agents meet again', async () => {
  const bob = agentOf('bob')
  await bob.close({ drainMs: 0 })
  const board = await agentOf('alice').vault.open('board')
  await board.set('task/3', 'while bob was away')
  const again = await start('bob')
  const copy = await again.vault.get('board')
  assert.deepEqual(copy.get('task/2'), { title: 'test' })
  await copy.set('task/4', 'before he met alice')
  await again.connect(agentOf('alice').id)
  await eventually(() => copy.get('task/3') !== undefined && board.get('task/4') !== undefined)
})

test('an agent without a copy gets the entries that it may ask for, each with its proof', async () => {
  const alice = agentOf('alice')
  const carol = await start('carol')
  await carol.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  const board = await alice.vault.open('board')
  await board.set('health/pulse', 60)
  await board.add('health/pulse')
  const rule = { may: ['ask'], prefix: 'health/', purpose: 'training' } as const
  await board.permit(carol.id, [rule])
  const question = { vault: 'board', key: 'health/pulse', purpose: 'training' }
  const answer = await carol.vault.ask(alice.id, question)
  assert.equal(answer?.value, 61)
  assert.equal(answer?.by, alice.id)
  const refused = [
    { ...question, purpose: 'advertising' },
    { ...question, key: 'task/1' },
    { ...question, vault: 'other' },
  ]
  for (const one of refused) assert.equal(await carol.vault.ask(alice.id, one), undefined)
})

test('an agent whose permission has ended learns of it', async () => {
  const [alice, bob] = [agentOf('alice'), agentOf('bob')]
  const [board, copy] = [await alice.vault.open('board'), await bob.vault.open('board')]
  await board.permit(bob.id, [])
  await eventually(() => !copy.may(bob.id, 'write'))
  await assert.rejects(copy.set('task/5', 'late'), { code: 'VAULT_FORBIDDEN' })
  await board.set('secret', 1)
  await alice.sessions.ping(bob.id)
  assert.equal(copy.get('secret'), undefined)
})

test('what was changed in the file is found, and comes back from another copy', async () => {
  verifies('R238')
  const [alice, bob] = [agentOf('alice'), agentOf('bob')]
  const notes = await alice.vault.open('notes')
  for (let i = 0; i < 20; i += 1) await notes.set(`note/${i}`, `the secret number ${i}`)
  await notes.permit(bob.id, [{ may: ['read'] }])
  await bob.vault.join('notes')
  const home = join(folder, 'alice')
  await alice.close({ drainMs: 0 })
  const path = join(home, 'vaults', `${notes.id}.sqlite`)
  assert.equal((await readFile(path)).includes('secret'), false)
  using database = new DatabaseSync(path)
  database.exec(`UPDATE batch SET content = zeroblob(length(content)) WHERE place = 5;
    DELETE FROM batch WHERE place IN (7, 22);
    DELETE FROM cell WHERE place = 9`)
  database.close()
  const again = await start('alice')
  await again.connect(bob.id)
  const { isWhole, isRepaired, damaged } = await again.vault.check('notes')
  assert.deepEqual(
    { isWhole, isRepaired, damaged },
    { isWhole: false, isRepaired: true, damaged: 3 },
  )
  const vault = await again.vault.get('notes')
  for (let i = 0; i < 20; i += 1) assert.equal(vault.get(`note/${i}`), `the secret number ${i}`)
  assert.equal((await again.vault.check('notes')).isWhole, true)
})
