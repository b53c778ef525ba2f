// Vaults on the second day: health, removal of a peer, restore, cleaning, a second process, the end.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { existsSync, renameSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { systemClock as clock } from '@myelin/base/system'
import {
  confirmRestore,
  createAgentForTask,
  localControl,
  type NodeAgent,
  restoreFolder,
  saveFolder,
} from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { copyLines } from '../../src/feature/vault-health.ts'
import { idOf, VaultHomes } from './vault-homes.ts'

const slow = { tags: ['slow'] }
const control = (agent: NodeAgent) => localControl({ agent, clock })
const linesOf = async (agent: NodeAgent) =>
  (await control(agent).call('health', {})).lines.filter(({ about }) => about === 'vault')
const isHeld = async (agent: NodeAgent) =>
  (await linesOf(agent)).some(({ check }) => check === 'restored')

async function shared(homes: VaultHomes, ...names: string[]) {
  const vault = await (await homes.start()).vault.create('notes')
  const members = []
  for (const name of names) {
    const agent = await homes.peer(name)
    await vault.permit(agent.id, [{ may: ['read', 'write'] }])
    members.push({ agent, vault: await agent.vault.join('notes') })
  }
  return members as [(typeof members)[0], (typeof members)[0]]
}

/** Returns what puts the backup in the place of the home. */
async function backUp(t: TestContext, { home }: VaultHomes): Promise<() => Promise<void>> {
  const [backup, restored] = [`${home}-backup`, `${home}-restored`]
  t.after(() => rmSync(backup, { recursive: true, force: true }))
  await saveFolder({ folder: home, target: backup })
  return async () => {
    const { todo } = await restoreFolder({ from: backup, folder: restored })
    await confirmRestore(restored)
    assert.match(todo.join('\n'), /myelin vault resume [0-9a-f]{32}/)
    rmSync(home, { recursive: true })
    renameSync(restored, home)
  }
}

test('a founder that removes a peer revokes it, and a member names the founder', slow, async () => {
  await using homes = new VaultHomes()
  const [bob, cem] = await shared(homes, 'bob', 'cem')
  const removal = { agent: cem.agent.id }
  await eventually(() => bob.vault.members().has(cem.agent.id))
  const atBob = await control(bob.agent).call('trust-remove', removal)
  assert.deepEqual([atBob.ended, atBob.remaining[0]?.at], [[], homes.alice.id])
  const { ended, remaining } = await control(homes.alice).call('trust-remove', removal)
  assert.deepEqual([ended?.map(({ name }) => name), remaining], [['notes'], []])
  await eventually(() => !bob.vault.members().has(cem.agent.id))
})

test('a restored founder gives nothing to a member that it has revoked since', slow, async (t) => {
  await using homes = new VaultHomes()
  const [bob, cem] = await shared(homes, 'bob', 'cem')
  const restore = await backUp(t, homes)
  await control(cem.agent).call('trust-remove', { agent: homes.alice.id })
  await (await homes.alice.vault.get('notes')).permit(cem.agent.id, [])
  await eventually(() => !bob.vault.members().has(cem.agent.id))
  await control(bob.agent).call('trust-remove', { agent: homes.alice.id })
  await homes.start(restore)
  const alice = await homes.start()
  const vault = await alice.vault.get('notes')
  await vault.set('secret', 1)
  await control(cem.agent).call('trust-add', { agent: alice.id })
  await cem.agent.connect(`${alice.addresses[0]}`)
  await cem.vault.set('seen', true)
  await eventually(() => vault.get('seen') === true)
  await alice.vault.check('notes')
  assert.equal(await cem.agent.vault.ask(alice.id, { vault: 'notes', key: 'secret' }), undefined)
  assert.deepEqual([cem.vault.get('secret'), await isHeld(alice)], [undefined, true])
  await control(bob.agent).call('trust-add', { agent: alice.id })
  await bob.agent.connect(`${alice.addresses[0]}`)
  await eventually(() => bob.vault.get('secret') === 1)
  await vault.set('later', 2)
  await eventually(() => bob.vault.get('later') === 2)
  assert.deepEqual([cem.vault.get('secret'), await isHeld(alice)], [undefined, false])
})

test('a restored founder with one member waits for its owner', slow, async (t) => {
  await using homes = new VaultHomes()
  const [bob] = await shared(homes, 'bob')
  const alice = await homes.start(await backUp(t, homes))
  await (await alice.vault.get('notes')).set('new', 1)
  await alice.connect(bob.agent.id)
  assert.equal(await isHeld(alice), true)
  assert.deepEqual(await control(alice).call('vault-resume', { vault: 'notes' }), { wasHeld: true })
  await eventually(() => bob.vault.get('new') === 1)
  assert.equal(await isHeld(await homes.start()), false)
})

test('a copy that gets no content says so', slow, async () => {
  await using homes = new VaultHomes()
  const alice = await homes.start()
  await homes.offer(await homes.peer('bob'), idOf(1), 'far')
  assert.equal((await control(alice).call('vault-join', { vault: 'far' })).isAwaitingContent, true)
  await assert.rejects((await alice.vault.get('far')).set('a', 1), /has not got its content yet/)
  const [line] = await linesOf(alice)
  assert.deepEqual([line?.check, line?.state], ['sync', 'ok'])
  assert.match(line?.says ?? '', /has not got its content yet/)
})

test('a copy that is not compared becomes a trouble with time', async () => {
  const stateAt = async (nowMs: number, comparedMs?: number, isAwaitingContent = false) => {
    const exchange = { members: () => ['bob'], suspects: () => [] }
    const store = { settled: async () => {} }
    const copy = {
      sharedMs: 0,
      progress: { comparedMs },
      vault: {
        isAwaitingContent,
        owners: () => [],
        dropped: () => new Map(),
        replica: { gaps: { disputed: () => [] } },
      },
      exchange,
      store,
    }
    const [line] = await copyLines(copy as never, nowMs)
    return `${line?.state} ${line?.figures?.since_compared_seconds}`
  }
  assert.equal(await stateAt(11_000, undefined, true), 'fault 11')
  assert.equal(await stateAt(61_000), 'warning 61')
  assert.equal(await stateAt(61_000, 1000), 'ok 60')
  assert.equal(await stateAt(90_000_000, 0), 'warning 90000')
})

test(
  'two processes never create two vaults of one name, and the end waits for the other',
  slow,
  async () => {
    await using homes = new VaultHomes()
    const alice = await homes.start()
    await alice.vault.create('first')
    {
      await using program = await createAgentForTask({ name: 'alice', home: homes.home })
      await program.vault.list()
      const opened = await Promise.allSettled([alice, program].map(({ vault }) => vault.open('v')))
      assert.equal(opened.filter(({ status }) => status === 'fulfilled').length, 1)
      await program.vault.create('later')
      await assert.rejects(alice.vault.open('later'), /another process/)
      await assert.rejects(control(alice).call('feature-end', { name: 'vault' }), /another process/)
    }
    const names = (await alice.vault.list()).map(({ name }) => name)
    assert.deepEqual(names.sort(), ['first', 'later', 'v'])
    await control(alice).call('feature-end', { name: 'vault' })
    assert.deepEqual(
      ['vaults', 'vault.key'].filter((name) => existsSync(join(homes.home, name))),
      [],
    )
    assert.deepEqual(await alice.vault.list(), [])
  },
)

test('cleaning gives the room back to the disk', slow, async () => {
  await using homes = new VaultHomes()
  const vault = await (await homes.start()).vault.create('notes')
  for (let i = 0; i < 40; i += 1) await vault.set('entry', randomBytes(100_000))
  await vault.clean(-1000)
  const sizes = ['sqlite', 'sqlite-wal'].map((end) => statSync(homes.fileOf(vault.id, end)).size)
  assert.ok(
    sizes.every((size) => size < 500_000),
    String(sizes),
  )
  await vault.set('more', 1)
  assert.equal((await (await homes.start()).vault.check('notes')).isWhole, true)
})
