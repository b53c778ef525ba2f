import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { encodeInvitation } from '@myelin/vault'
import { splitContent } from '../../src/batches/content.ts'
import { examineVaults } from '../../src/feature/stopped-vaults.ts'
import { VaultHomes } from './vault-homes.ts'

const write = [{ may: ['read', 'write'] }] as const

test('a second owner goes on after a restart when the founder is lost, and admits a newcomer', async () => {
  await using homes = new VaultHomes()
  await homes.start()
  const founder = await homes.peer('founder')
  const first = await homes.share(founder, 'plan')
  await homes.alice.vault.join('plan', { from: founder.id })
  const checks = async () => (await homes.alice.health()).lines.map(({ check }) => check)
  assert.ok((await checks()).includes('owners'))
  const isExamined = async () => (await examineVaults(homes.home)).length > 0
  await homes.start(async () => assert.equal(await isExamined(), true))
  await first.permit(homes.alice.id, [{ may: ['own'] }])
  await first.sync({ copies: 'all' })
  assert.ok(!(await checks()).includes('owners'))
  await founder.close({ drainMs: 0 })

  await homes.start(async () => assert.equal(await isExamined(), false))
  const ours = await homes.alice.vault.get('plan')
  await ours.permit(founder.id, [])
  await ours.set('gone', 1)
  await ours.delete('gone')
  await ours.set('new', 2)
  await ours.clean(0)
  const eve = await homes.peer('eve')
  await ours.permit(eve.id, write)
  const theirs = await eve.vault.join('plan', { from: homes.alice.id })
  assert.deepEqual([theirs.founder, theirs.owners()], [founder.id, [homes.alice.id]])
  assert.deepEqual(theirs.keys(), ['new', 'of'])
  assert.equal(await eve.vault.join('plan', { from: homes.alice.id }), theirs)
  await theirs.set('of eve', 3)
  await theirs.sync()
  assert.equal(ours.get('of eve'), 3)
})

test('an offer counts as that of its sender, whichever founder it names', async () => {
  await using homes = new VaultHomes()
  await homes.start()
  const [bob, eve] = [await homes.peer('bob'), await homes.peer('eve')]
  const invitation = {
    vault: new Uint8Array(16),
    name: 'plan',
    keys: [[1, new Uint8Array(32)] as const],
    founder: bob.id,
  }
  await eve.send(homes.alice.id, 'vault-invitation', encodeInvitation(invitation), {
    receipt: 'read',
  })
  assert.deepEqual(
    (await homes.alice.vault.offers()).map(({ from }) => from),
    [eve.id],
  )
  const joining = homes.alice.vault.join('plan', { from: bob.id, signal: AbortSignal.timeout(100) })
  await assert.rejects(joining, { name: 'TimeoutError' })
  const joined = await homes.alice.vault.join('plan', { from: eve.id })
  assert.deepEqual([joined.isReadable, joined.lack], [false, 'content'])
})

test('a checkpoint reaches the members unasked, and with sync', async () => {
  await using homes = new VaultHomes()
  await homes.start()
  const theirs = await homes.share(await homes.peer('bob'), 'plan')
  const ours = await homes.alice.vault.join('plan')
  for (const wait of [() => ours.sync(), () => eventually(() => ours.history('of').length === 0)]) {
    await theirs.set('of', 'secret')
    await theirs.delete('of')
    await theirs.sync()
    await theirs.clean(0)
    await wait()
    assert.deepEqual(ours.history('of'), [])
  }
})

test('an erased value is in no file of the vault, also while the agent runs', async () => {
  await using homes = new VaultHomes()
  const vault = await (await homes.start()).vault.open('plan')
  await vault.transaction((changes) => {
    changes.set('token', 'x'.repeat(200))
    changes.set('title', 'plan')
  })
  const [batch] = vault.replica.lackedBy([], { limit: 9 }).slice(-1)
  const ciphertext = Buffer.from(splitContent(batch?.content as Uint8Array).sealed.subarray(20, 60))
  const folder = dirname(homes.fileOf(vault.id))
  const isOnDisk = () =>
    readdirSync(folder).some((name) => readFileSync(join(folder, name)).includes(ciphertext))
  await vault.delete('token')
  assert.equal(isOnDisk(), true)
  await vault.clean(0)
  assert.equal(isOnDisk(), false)
  const again = await (await homes.start()).vault.get('plan')
  assert.deepEqual([again.keys(), again.get('title')], [['title'], 'plan'])
})

test('dropped work is in the log and in the health report until it is recovered', async () => {
  await using homes = new VaultHomes()
  const first = await (await homes.start()).vault.open('plan')
  const home = join(homes.home, 'cem')
  const [bob, cem] = [await homes.peer('bob'), await createAgent({ name: 'cem', home })]
  await cem.join(await homes.alice.invite({ roles: ['member'] }), { roles: ['member'] })
  await cem.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  for (const { id } of [bob, cem]) await first.permit(id, write)
  const [bobs] = await Promise.all([bob, cem].map(({ vault }) => vault.join('plan')))
  assert.ok(bobs)
  await first.sync({ copies: 'all' })
  await homes.start(async () => {
    await bobs.set('work', 'done')
    await bobs.sync({ copies: 1 })
    await bob.close({ drainMs: 0 })
    await cem.close({ drainMs: 0 })
  })
  const ours = await homes.alice.vault.get('plan')
  await ours.permit(bob.id, [])
  await using back = await createAgent({ name: 'cem', home })
  const cems = await back.vault.get('plan')
  await cems.sync()
  await eventually(() => homes.events.includes('vault-changes-dropped'))
  const dropped = async () => (await back.health()).lines.find(({ check }) => check === 'dropped')
  assert.deepEqual([cems.get('work'), (await dropped())?.state], [undefined, 'warning'])
  assert.equal(await ours.recover(bob.id), 1)
  await ours.sync()
  assert.deepEqual([cems.get('work'), await dropped()], ['done', undefined])
})
