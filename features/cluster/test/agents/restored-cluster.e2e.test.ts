// A member of a cluster is restored from a backup, which lacks what it has confirmed since.

import assert from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { encodeMessage } from '@myelin/consensus'
import {
  confirmRestore,
  createAgent,
  type NodeAgent,
  restoreFolder,
  saveFolder,
} from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { registerBytes } from '../../../../packages/feature/src/byte-types.ts'

const [before, after] = [Uint8Array.of(1), Uint8Array.of(2)]

/** A cluster with one value, and a backup of each member. */
async function clusterOf(t: TestContext, names: string[], tolerates: 'crashes' | 'lies') {
  const root = mkdtempSync(join(tmpdir(), 'myelin-restored-'))
  const agents = new Map<string, NodeAgent>()
  const at = (name: string) => agents.get(name) as NodeAgent
  const stop = (...some: string[]) => Promise.all(some.map((one) => at(one).close({ drainMs: 0 })))
  t.after(async () => {
    await stop(...agents.keys())
    rmSync(root, { recursive: true })
  })
  const start = async (name: string) => {
    const listen = [`/memory/${basename(root)}-${name}`]
    agents.set(name, await createAgent({ name, home: join(root, name), listen }))
  }
  const restore = async (name: string, isWholeCluster = false) => {
    const folder = join(root, name)
    rmSync(folder, { recursive: true })
    const { todo } = await restoreFolder({ from: `${folder}.saved`, folder, isWholeCluster })
    await confirmRestore(folder)
    await start(name)
    return todo.join('\n')
  }
  for (const [i, name] of names.entries()) {
    await start(name)
    for (const other of names.slice(0, i))
      await at(name).join(await at(other).invite({ roles: ['member'] }), { roles: ['member'] })
  }
  const ids = names.map((name) => at(name).id)
  await Promise.all(names.map((name) => at(name).cluster.start(ids, { tolerates })))
  for (const name of names) {
    await at(name).cluster.put('key', before)
    await saveFolder({ folder: join(root, name), target: join(root, `${name}.saved`) })
  }
  return { root, at, start, stop, restore }
}

test('a restored member of Raft does not count until it has caught up', async (t) => {
  const { at, start, stop, restore } = await clusterOf(t, ['ann', 'ben', 'cem'], 'crashes')
  await stop('cem')
  await at('ben').cluster.put('key', after)
  await stop('ann', 'ben')
  assert.match(await restore('ann'), /does not count/)
  await stop('ann')
  await Promise.all(['ann', 'cem'].map(start))
  assert.equal((await at('ann').cluster.status()).isRecovering, true)
  await start('ben')
  await eventually(async () => !(await at('ann').cluster.status()).isRecovering)
  await stop('ben')
  assert.deepEqual((await at('cem').cluster.get('key'))?.value, after)
})

test('a member whose log is damaged obeys no peer outside of its cluster', {
  tags: ['slow'],
}, async (t) => {
  const { root, at, start, stop } = await clusterOf(t, ['ann', 'ben', 'cem'], 'crashes')
  await start('eve')
  await at('eve').join(await at('ann').invite({ roles: ['member'] }), { roles: ['member'] })
  await stop('ann', 'ben', 'cem')
  const folder = join(root, 'ann', 'cluster')
  for (const name of readdirSync(folder).filter((one) => one.startsWith('snapshot-')))
    writeFileSync(join(folder, name), 'damaged')
  await start('ann')
  assert.equal((await at('ann').cluster.status()).isRecovering, true)
  const [from, to] = [at('eve').id, at('ann').id]
  registerBytes(at('eve'), 'cluster-frame')
  const frame = encodeMessage({ kind: 'heartbeat', from, to, term: 99, commit: 0 })
  await at('eve').send(to, 'cluster-frame', frame, { receipt: 'read' })
  assert.equal((await at('ann').cluster.status()).term, 0)
  await Promise.all(['ben', 'cem'].map(start))
  await eventually(async () => !(await at('ann').cluster.status()).isRecovering)
})

test('a cluster of one, and a member of a cluster of two, come back', async (t) => {
  for (const names of [['ann'], ['ann', 'ben']]) {
    const { at, stop, restore } = await clusterOf(t, names, 'crashes')
    await at('ann').cluster.put('key', after)
    await stop('ann')
    assert.match(await restore('ann'), /counts at once/)
    const { value } = (await at('ann').cluster.get('key')) ?? {}
    assert.deepEqual(value, names.length === 1 ? before : after)
  }
})

test('a cluster comes back whose members are all restored', async (t) => {
  const names = ['ann', 'ben', 'cem']
  const { at, stop, restore } = await clusterOf(t, names, 'crashes')
  await stop(...names)
  for (const name of names) await restore(name, true)
  assert.deepEqual((await at('ann').cluster.get('key'))?.value, before)
})

for (const [names, tolerates] of [
  [['ann', 'ben'], 'crashes'],
  [['ann', 'ben', 'cem'], 'crashes'],
  [['ann', 'ben', 'cem', 'dan'], 'lies'],
] as const)
  test(`fences keep rising when all ${names.length} members are restored`, async (t) => {
    const { at, start, stop, restore } = await clusterOf(t, [...names], tolerates)
    const fences: number[] = []
    const lockAtEach = async () => {
      for (const name of names) {
        await using lock = await at(name).cluster.lock('printer')
        await at(name).cluster.put('key', after, { lock })
        fences.push(lock.fence)
      }
    }
    await lockAtEach()
    await stop(...names)
    for (const name of names) await restore(name, names.length > 2)
    await lockAtEach()
    await stop(...names)
    await Promise.all(names.map(start))
    await lockAtEach()
    assert.deepEqual(
      fences,
      [...new Set(fences)].sort((a, b) => a - b),
    )
  })

test('a restored member of a cluster that tolerates lies stays out', async (t) => {
  const { root, at, stop, restore } = await clusterOf(t, ['ann', 'ben', 'cem', 'dan'], 'lies')
  await stop('dan')
  assert.match(await restore('dan'), /out of its cluster/)
  assert.equal(at('dan').cluster.isMember, false)
  assert.ok(existsSync(join(root, 'dan', 'cluster-until-backup', 'cluster.json')))
})

test('a restore names the privacy account and the dark domains that go back', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'myelin-restored-'))
  t.after(() => rmSync(root, { recursive: true }))
  const [home, from] = [join(root, 'home'), join(root, 'saved')]
  for (const name of ['privacy-account.json', 'dark/office/dark.json']) {
    mkdirSync(dirname(join(home, name)), { recursive: true })
    writeFileSync(join(home, name), name.startsWith('dark') ? '{"callers":{"bob":1}}' : '{}')
  }
  await saveFolder({ folder: home, target: from })
  const { todo } = await restoreFolder({ from, folder: join(root, 'again') })
  assert.match(todo.join('\n'), /^privacy-account.json lacks /m)
  assert.match(todo.join('\n'), /myelin dark confirm office/)
})

test('a member restored into a cluster that has shrunk to two is told what to do', {
  tags: ['slow'],
}, async (t) => {
  const { at, stop, restore } = await clusterOf(t, ['ann', 'ben', 'cem'], 'crashes')
  await at('cem').cluster.leave()
  await eventually(() =>
    at('ben')
      .cluster.put('key', after)
      .catch(() => false),
  )
  // The restored member then hears a leader, which steps down.
  await eventually(async () => {
    await at('ann')
      .cluster.transfer(at('ben').id)
      .catch(() => {})
    return (await at('ben').cluster.status()).role === 'leader'
  })
  await stop('ann', 'cem')
  await restore('ann')
  const adviceAt = async (name: string) =>
    (await at(name).health()).lines.find(({ says }) => says.includes('cannot catch up'))?.mend
  await eventually(async () => (await adviceAt('ann')) && (await adviceAt('ben')))
  assert.match(`${await adviceAt('ben')}`, /^here, run "myelin cluster recover --yes"/)
  assert.ok((await adviceAt('ann'))?.startsWith(`at ${at('ben').id}, run`))
  await at('ben').cluster.recover()
  await at('ann').cluster.leave({ isForced: true })
  await at('ann').cluster.start([], { from: [at('ben').id] })
  await at('ben').cluster.change([{ kind: 'voter', node: at('ann').id }])
  assert.deepEqual((await at('ann').cluster.get('key'))?.value, after)
})

test('a restored member tells no old grants, unless the whole cluster is restored', {
  tags: ['slow'],
}, async (t) => {
  const names = ['ann', 'ben', 'cem', 'dan']
  const { root, at, stop, restore } = await clusterOf(t, names, 'lies')
  const row = { agent: at('dan').id, capabilities: 3 }
  await at('ann').cluster.changeGrants('lab', { action: 'create' })
  await at('ann').cluster.changeGrants('lab', { action: 'grant', ...row })
  const saved = {
    cluster: (await at('ann').cluster.status()).id,
    owner: at('ann').id,
    grants: [row],
  }
  for (const name of names) {
    assert.deepEqual(await at(name).cluster.grants('lab'), saved)
    const target = join(root, `${name}.saved`)
    rmSync(target, { recursive: true })
    await saveFolder({ folder: join(root, name), target })
  }
  await at('ann').cluster.changeGrants('lab', { action: 'withdraw', ...row })
  await stop('cem')
  await restore('cem')
  await assert.rejects(at('cem').cluster.grants('lab'), { code: 'NODE_CLUSTER' })
  assert.deepEqual((await at('ben').cluster.grants('lab')).grants, [])
  await stop(...names)
  for (const name of names) await restore(name, true)
  assert.deepEqual(await at('cem').cluster.grants('lab'), saved)
  await assert.rejects(
    at('ben').cluster.changeGrants('lab', { action: 'grant', ...row }),
    /not_owner/,
  )
  await at('ann').cluster.changeGrants('lab', { action: 'withdraw', ...row })
  assert.deepEqual((await at('cem').cluster.grants('lab')).grants, [])
})
