// Which vault a name means, whatever peers offer and whatever has happened to the files.

import assert from 'node:assert/strict'
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { createAgentForTask } from '@myelin/node'
import { idOf, VaultHomes } from './vault-homes.ts'

const slow = { tags: ['slow'] }
const [firstId, lastId] = [idOf(0), 'f'.repeat(32)]

/** Leaves the files as an earlier version has written them, which had no files for names. */
function dropNames({ home }: VaultHomes): void {
  for (const file of readdirSync(join(home, 'vaults')))
    if (file.endsWith('.name')) rmSync(join(home, 'vaults', file))
}

test('an offer does not take the name of a vault, whatever its id', async () => {
  await using homes = new VaultHomes()
  const { id } = await (await homes.start()).vault.create('notes')
  const bob = await homes.peer('bob')
  for (const offered of [firstId, lastId, id]) await homes.offer(bob, offered, 'notes')
  const alice = await homes.start()
  for (const found of [await alice.vault.get('notes'), await alice.vault.open('notes')])
    assert.deepEqual([found.id, found.founder], [id, alice.id])
  await assert.rejects(alice.vault.join('notes'), /can mean 3 vaults/)
})

test('join does not give the own vault that open has created before the offer came', async () => {
  await using homes = new VaultHomes()
  const alice = await homes.start()
  await alice.vault.open('notes')
  await assert.rejects(alice.vault.join('notes'), /has created and not shared.*--from AGENT/)
})

test('open with a name never joins an offer, and calls at once get one vault', async () => {
  await using homes = new VaultHomes()
  const alice = await homes.start()
  const theirs = await homes.share(await homes.peer('bob'), 'notes')
  await assert.rejects(alice.vault.get('notes'), new RegExp(`${theirs.id} of ${theirs.founder}`))
  const [one, other] = await Promise.all([alice.vault.open('notes'), alice.vault.open('notes')])
  assert.deepEqual([one.founder, other.id], [alice.id, one.id])
  assert.equal((await alice.vault.open(theirs.id)).get('of'), 'bob')
  assert.equal(await alice.vault.open('notes'), one)
})

test('of several offers with one name or id, the founder decides', slow, async () => {
  await using homes = new VaultHomes()
  const alice = await homes.start()
  const [bob, mallory] = [await homes.peer('bob'), await homes.peer('mallory')]
  const theirs = await bob.vault.create('notes')
  await homes.offer(mallory, firstId, theirs.id)
  await assert.rejects(alice.vault.join(theirs.id, { signal: AbortSignal.abort() }), /aborted/)
  await homes.offer(mallory, theirs.id, 'notes')
  const joining = alice.vault.join('notes', { from: bob.id })
  await assert.rejects(alice.vault.join('notes', { from: bob.id, signal: AbortSignal.abort() }))
  await theirs.permit(alice.id, [{ may: ['read'] }])
  assert.equal((await joining).founder, bob.id)
  for (const peer of [bob, mallory]) await homes.offer(peer, lastId, 'plans')
  for (const written of ['plans', lastId])
    await assert.rejects(alice.vault.join(written), /can mean 2 vaults/)
  await homes.offer(mallory, idOf(7), 'notes')
  assert.equal((await alice.vault.join('notes')).founder, bob.id)
})

test('a vault that is joined under a taken name does not inherit it', slow, async () => {
  await using homes = new VaultHomes()
  await homes.start()
  const bob = await homes.peer('bob')
  for (const id of [idOf(5), firstId, lastId]) {
    await homes.offer(bob, id, 'notes')
    await homes.alice.vault.join(id)
  }
  const alice = await homes.start()
  assert.equal((await alice.vault.get('notes')).id, idOf(5))
  await alice.vault.forget('notes')
  await assert.rejects(alice.vault.get('notes'), /there is no vault/)
  await alice.vault.join(lastId)
  assert.equal((await (await homes.start()).vault.get('notes')).id, lastId)
})

test(
  'a home in which an offer or the wrong vault had the name opens with its own',
  slow,
  async () => {
    await using homes = new VaultHomes()
    const own = await (await homes.start()).vault.create('notes')
    const bob = await homes.peer('bob')
    const offered = await homes.share(bob, 'notes')
    await homes.alice.vault.join(offered.id)
    for (const [id, name] of [
      [firstId, 'notes'],
      [idOf(1), 'plans'],
      [idOf(2), 'plans'],
    ] as const) {
      await homes.offer(bob, id, name)
      await homes.alice.vault.join(id)
    }
    const alice = await homes.start(() => {
      dropNames(homes)
      rmSync(join(homes.fileOf(offered.id), '../../myelin-format.json'))
      using database = new DatabaseSync(homes.fileOf(offered.id))
      database.exec(
        "UPDATE record SET value = CAST('invited' AS BLOB), checksum = NULL WHERE name = 'state'",
      )
    })
    assert.equal((await alice.vault.open('notes')).id, own.id)
    const listed = await alice.vault.list()
    assert.deepEqual(
      listed.flatMap(({ vault, holdsName }) => (holdsName ? [] : [vault.id])).sort(),
      [firstId, idOf(1), idOf(2)],
    )
    assert.ok(homes.events.includes('vault-name-shared'))
    await assert.rejects(alice.vault.open('plans'), /can mean 2 vaults/)
    assert.deepEqual(await alice.vault.offers(), [{ id: offered.id, name: 'notes', from: bob.id }])
    assert.equal((await (await homes.start()).vault.join(offered.id)).get('of'), 'bob')
  },
)

test(
  'the stored offer of an earlier home is converted at a later start, if not at the first',
  slow,
  async () => {
    await using homes = new VaultHomes()
    await homes.start()
    const bob = await homes.peer('bob')
    const { id } = await homes.share(bob, 'notes')
    await homes.alice.vault.join(id)
    const inHome = (name: string) => join(homes.fileOf(id), '../..', name)
    const first = await homes.start(() => {
      rmSync(inHome('myelin-format.json'))
      renameSync(inHome('vault.key'), inHome('key-elsewhere'))
      using database = new DatabaseSync(homes.fileOf(id))
      database.exec(
        "UPDATE record SET value = CAST('invited' AS BLOB), checksum = NULL WHERE name = 'state'",
      )
    })
    assert.deepEqual(await first.vault.offers(), [])
    assert.ok(homes.events.includes('home-not-converted'))
    const second = await homes.start(() => renameSync(inHome('key-elsewhere'), inHome('vault.key')))
    assert.deepEqual(await second.vault.offers(), [{ id, name: 'notes', from: bob.id }])
  },
)

test(
  'a damaged vault is named, and keeps its name until it is back or forgotten',
  slow,
  async () => {
    await using homes = new VaultHomes()
    const { id } = await (await homes.start()).vault.create('notes')
    await homes.offer(await homes.peer('bob'), firstId, 'notes')
    const path = homes.fileOf(id)
    let whole = Buffer.alloc(0)
    await homes.start(() => {
      whole = readFileSync(path)
    })
    for (const damage of ['no database'.repeat(999), '']) {
      const { vault } = await homes.start(() => writeFileSync(path, damage))
      for (const call of ['open', 'get', 'create', 'join'] as const)
        await assert.rejects(vault[call]('notes'), new RegExp(`unavailable.*forget ${id}`), call)
      assert.equal((await vault.unavailable())[0]?.id, id)
      await vault.open('other')
    }
    assert.ok(homes.events.includes('vault-unavailable'))
    writeFileSync(path, whole)
    assert.equal((await homes.alice.vault.open('notes')).id, id)
    const { vault } = await homes.start(() => {
      dropNames(homes)
      writeFileSync(path, 'no database'.repeat(999))
    })
    await assert.rejects(vault.open('notes'), /may be a vault that is unavailable/)
    await vault.forget(id)
    assert.notEqual((await vault.open('notes')).id, id)
  },
)

test('a second process on a home neither doubles nor deletes a vault', slow, async () => {
  await using homes = new VaultHomes()
  const alice = await homes.start()
  await using second = await createAgentForTask({
    home: homes.home,
    listen: [],
    logger: silentLogger,
  })
  await second.vault.open('other')
  const { id } = await alice.vault.create('notes')
  await assert.rejects(second.vault.open('notes'), /another process has it open/)
  assert.partialDeepStrictEqual(await second.vault.unavailable(), [{ id, isInUse: true }])
  await assert.rejects(second.vault.forget(id), /another process/)
  await alice.close()
  assert.equal((await second.vault.open('notes')).id, id)
})

test('a vault whose file is closed says so', async () => {
  await using homes = new VaultHomes()
  const vault = await (await homes.start()).vault.open('project')
  await vault.set('a', 1)
  await homes.alice.vault.forget('project')
  for (const read of [() => vault.get('a'), () => vault.keys(), () => vault.history('a')])
    assert.throws(read, { code: 'VAULT_STORE', message: /is closed/ })
})
