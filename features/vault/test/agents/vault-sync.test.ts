import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VaultHomes } from './vault-homes.ts'

async function shared(homes: VaultHomes) {
  await homes.start()
  const bob = await homes.peer('bob')
  const theirs = await homes.share(bob, 'plan')
  const ours = await homes.alice.vault.join('plan', { from: bob.id })
  return { bob, theirs, ours }
}

test('sync calls the members, and brings the changes of both sides', async () => {
  await using homes = new VaultHomes()
  const { bob, theirs } = await shared(homes)
  await homes.start(async () => {
    for (let i = 0; i < 20; i += 1) await theirs.set(`note/${i}`, new Uint8Array(60_000))
  })
  const ours = await homes.alice.vault.get('plan')
  assert.equal(ours.has(theirs.version()), false)
  void ours.set('not awaited', true)
  assert.deepEqual(await ours.sync(), { reached: [bob.id], unreached: [] })
  assert.equal(ours.keys('note/').length, 20)
  assert.equal(theirs.get('not awaited'), true)
  assert.equal(ours.has(theirs.version()), true)
})

test('sync names the members that are away, and waits for them with "copies"', async () => {
  await using homes = new VaultHomes()
  const { theirs } = await shared(homes)
  const { id } = homes.alice
  let synced: Promise<unknown> | undefined
  await homes.start(async () => {
    await theirs.set('while away', 1)
    assert.deepEqual(await theirs.sync(), { reached: [], unreached: [id] })
    await assert.rejects(theirs.sync({ copies: 1, signal: AbortSignal.timeout(100) }), {
      name: 'TimeoutError',
    })
    await assert.rejects(theirs.sync({ copies: 2 }), { code: 'VAULT_INPUT' })
    synced = theirs.sync({ copies: 'all' })
  })
  await synced
  assert.equal((await homes.alice.vault.get('plan')).get('while away'), 1)
})

test('sync waits for a version until the vault closes, and refuses that of another vault', async () => {
  await using homes = new VaultHomes()
  const { bob, theirs } = await shared(homes)
  let version = ''
  await homes.start(async () => {
    await theirs.set('lost with its writer', 1)
    version = theirs.version()
    await bob.close({ drainMs: 0 })
  })
  const [ours, other] = [await homes.alice.vault.get('plan'), await homes.alice.vault.open('other')]
  await assert.rejects(other.sync({ version }), { code: 'VAULT_INPUT' })
  const waiting = assert.rejects(ours.sync({ version }), { code: 'VAULT_STORE' })
  await homes.start()
  await waiting
})

test('a write whose lock is lost changes nothing, and those beside it are stored', async () => {
  await using homes = new VaultHomes()
  const vault = await (await homes.start()).vault.open('plan')
  for (const checksPassed of [0, 1]) {
    let checks = 0
    const lock = { assertHeld: () => assert.ok(checks++ < checksPassed, 'lost') }
    const results = await Promise.allSettled([
      vault.add('free'),
      vault.transaction((changes) => changes.set('locked', 1), { lock }),
      vault.add('free'),
    ])
    assert.deepEqual(
      results.map(({ status }) => status),
      ['fulfilled', 'rejected', 'fulfilled'],
    )
  }
  assert.deepEqual([vault.get('free'), vault.get('locked')], [4, undefined])
})
