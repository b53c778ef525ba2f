// A backup that is made while an agent or an authority runs, and what is not used again after it was restored.

import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { CertificateAuthority } from '@myelin/authority'
import { fileStore, systemRandom } from '@myelin/base/system'
import { rootSettings } from '@myelin/fixtures/certificates/test-authority'
import { checkLog } from '@myelin/guard/audit'
import { fileKeys } from '@myelin/identity'
import {
  confirmRestore,
  createAgent,
  type NodeAgent,
  restoreFolder,
  saveFolder,
} from '@myelin/node'
import { agentLogKey, openLog } from '@myelin/node/audit'

const root = mkdtempSync(join(tmpdir(), 'myelin-backup-'))
after(() => rmSync(root, { recursive: true, force: true }))

const bytes = (text: string) => new TextEncoder().encode(text)
const textOf = (payload: unknown) => new TextDecoder().decode(payload as Uint8Array)

async function inboxOf(agent: NodeAgent): Promise<string[]> {
  const reader = agent.mail.inbox()
  const found: string[] = []
  for (;;) {
    const mail = await reader.next({ timeoutMs: 300 })
    if (mail === undefined) return found
    found.push(textOf(mail.payload))
    await mail.ack()
  }
}

test('a restored agent is who it was, and its mail is taken for what it is', async () => {
  const [home, target, again] = ['alice', 'backup', 'again'].map((name) => join(root, name)) as [
    string,
    string,
    string,
  ]
  const alice = await createAgent({ name: 'alice', home, listen: ['/memory/backup-alice'] })
  const bob = await createAgent({ name: 'bob', listen: ['/memory/backup-bob'] })
  const { id } = alice
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  await alice.invite()
  const send = (from: NodeAgent, to: NodeAgent, text: string, idempotencyKey?: string) =>
    from.send(to.id, 'data', bytes(text), { receipt: 'stored', idempotencyKey })
  await send(bob, alice, 'unread')
  await send(alice, bob, 'before')
  const stranger = await createAgent({ name: 'carol' })
  for (const idempotencyKey of [undefined, 'order 7'])
    await alice.send(stranger.id, 'data', bytes('waits'), { receipt: 'none', idempotencyKey })
  const saved = await saveFolder({ folder: home, target })
  assert.equal(saved.kind, 'agent')
  // What the lost one does after the backup: these numbers must not be used again.
  await send(alice, bob, 'after 1')
  await send(alice, bob, 'after 2')
  await alice.close()

  await restoreFolder({ from: target, folder: again })
  await confirmRestore(again)
  const restored = await createAgent({
    name: 'alice',
    home: again,
    listen: ['/memory/backup-alice'],
  })
  assert.equal(restored.id, id)
  assert.equal(restored.trust.get(bob.id)?.source, 'token')
  await restored.connect(`/memory/backup-bob/p2p/${bob.id}`)
  await send(restored, bob, 'new 1')
  await send(restored, bob, 'new 2')
  assert.deepEqual(await inboxOf(bob), ['before', 'after 1', 'after 2', 'new 1', 'new 2'])
  assert.deepEqual(await inboxOf(restored), ['unread'])
  const letters = restored.mail.box.deadLetters().map(({ reason }) => reason)
  assert.match(letters.join(), /^restored from a backup[^,]*$/)
  assert.deepEqual(
    restored.mail.box.stats.outbox.map(({ to }) => to),
    [stranger.id],
  )
  await Promise.all([restored.close(), bob.close(), stranger.close()])
  await assert.rejects(restoreFolder({ from: target, folder: again }), { code: 'NODE_BACKUP' })
})

test('a backup has no votes on claims, because the restored agent would vote again', async () => {
  const [home, target] = ['voter', 'voter-backup'].map((name) => join(root, name)) as [
    string,
    string,
  ]
  await using voter = await createAgent({ name: 'voter', home })
  await using other = await createAgent({ name: 'other' })
  await voter.claims.start([other.id])
  const { left } = await saveFolder({ folder: home, target })
  assert.ok(left.includes('claims/cluster.json'))
  assert.equal(existsSync(join(target, 'claims')), false)
})

test('a damaged backup is refused by the name of the file, and leaves nothing', async () => {
  const home = join(root, 'dora')
  await (await createAgent({ home })).close()
  const [target, folder] = [join(root, 'damaged'), join(root, 'never')]
  await saveFolder({ folder: home, target })
  await assert.rejects(saveFolder({ folder: home, target }), { code: 'NODE_BACKUP' })
  await assert.rejects(saveFolder({ folder: home, target: join(home, 'in') }), /inside/)
  const key = join(target, 'agent.key')
  writeFileSync(key, readFileSync(key, 'utf8').replace('version', 'versioN'))
  await assert.rejects(restoreFolder({ from: target, folder }), /agent\.key is damaged/)
  assert.deepEqual([existsSync(folder), existsSync(`${folder}.partial`)], [false, false])
  await assert.rejects(restoreFolder({ from: home, folder }), /is not a backup/)
})

test('a restored authority numbers its lists above all that the lost one made', async () => {
  const [folder, target, again] = ['ca', 'ca-backup', 'ca-again'].map((name) =>
    join(root, name),
  ) as [string, string, string]
  const open = async (at: string) => {
    const keys = fileKeys({ store: fileStore(at), passphrase: undefined, random: systemRandom })
    const path = join(at, 'register.sqlite')
    return { keys, authority: await CertificateAuthority.open({ path, keys }) }
  }
  const one = await open(folder)
  await one.authority.createIssuer('root', rootSettings())
  const listed = async ({ authority }: typeof one) => {
    const issuer = authority.issuers.byLabel('root-1') ?? assert.fail()
    const key = (await authority.issuers.keyOf('root-1')) ?? assert.fail()
    return (await authority.lists.publish(issuer, key)).number
  }
  const generation = async ({ authority }: typeof one) => {
    await authority.maintain()
    return authority.bundles.newest()?.generation ?? 0
  }
  await listed(one)
  await saveFolder({ folder, target })
  const used = [await listed(one), await listed(one)]
  await restoreFolder({ from: target, folder: again })
  const other = await open(again)
  assert.ok((await listed(other)) > Math.max(...used))
  // As many as an authority can have made since.
  assert.ok((await generation(other)) > (await generation(one)) + 1000)
  for (const { authority, keys } of [one, other]) {
    authority[Symbol.dispose]()
    await keys[Symbol.asyncDispose]()
  }
})

test('a restored agent signs no tree of its audit log that differs from one that it has signed', {
  tags: ['slow'],
}, async () => {
  const place = (name: string) => join(root, `audited-${name}`)
  const audit = { mode: 'required' } as const
  const note = (agent: NodeAgent, policy: string) => {
    const fields = { event: 'changed', policy, digest: '', timestamp: '' } as const
    return agent.security.auditLog?.append({ kind: 'POLICY', fields })
  }
  /** What others may have kept: each size under each name, with its root. */
  const signed = new Map<string, string>()
  const live = async (home: string, policies: readonly string[]) => {
    const agent = await createAgent({ home, audit })
    for (const policy of policies) {
      await note(agent, policy)
      const [origin, size, tree] = (await agent.security.auditLog?.checkpoint())?.split('\n') ?? []
      const before = signed.get(`${origin} ${size}`)
      assert.ok(before === undefined || before === tree, `two trees of size ${size}`)
      signed.set(`${origin} ${size}`, tree ?? '')
    }
    return agent
  }
  const lost = await live(place('a'), ['one'])
  await saveFolder({ folder: place('a'), target: place('backup') })
  await lost.close()
  await (await live(place('a'), ['two', 'three'])).close()
  // Twice from one backup, and from a backup of what was restored.
  for (const name of ['b', 'c']) {
    await restoreFolder({ from: place('backup'), folder: place(name) })
    await (await live(place(name), [name, `${name} 2`])).close()
    // The log goes on under its new name.
    await (await live(place(name), [`${name} 3`])).close()
  }
  await saveFolder({ folder: place('c'), target: place('second') })
  await restoreFolder({ from: place('second'), folder: place('d') })
  await (await live(place('d'), ['d'])).close()
  // A log that somebody has deleted.
  rmSync(join(place('d'), 'audit'), { recursive: true })
  await (await live(place('d'), ['e'])).close()
  assert.equal(new Set([...signed.keys()].map((key) => key.split(' ')[0])).size, 5)
  const ended = openLog(join(place('d'), 'audit-until-backup', 'log.db'))
  const policy = { log: agentLogKey(lost.id), witnesses: [], quorum: 0 }
  assert.equal(checkLog(ended, { policy }).damage, undefined)
  ended[Symbol.dispose]()
})

test('a backup leaves out the tokens of running servers', async () => {
  const home = join(root, 'served')
  const [target, folder] = [`${home}-backup`, `${home}-again`]
  await using _agent = await createAgent({ home })
  const names = ['myelin-a2a-token', 'myelin-bridge-token', 'door.key', 'my-own-token']
  for (const name of names) writeFileSync(join(home, name), 'secret')
  await saveFolder({ folder: home, target })
  await restoreFolder({ from: target, folder })
  assert.deepEqual(
    names.filter((name) => existsSync(join(folder, name))),
    ['my-own-token'],
  )
})
