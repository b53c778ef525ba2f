// What an agent knows to be revoked stays revoked, whatever happens to the agent and the authority.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import type { Store } from '@myelin/base'
import { fileStore, memoryStore } from '@myelin/base/system'
import {
  type CertifiedAgent,
  CertifiedSwarm,
  nextEnd,
} from '@myelin/fixtures/certificates/certified-swarm'
import { runningAuthority } from '@myelin/fixtures/certificates/running-authority'
import { decodeRevocationList } from '@myelin/identity/x509'
import {
  type CreateAgentOptions,
  createAgent,
  type NodeAgent,
  restoreFolder,
  saveFolder,
} from '@myelin/node'
import { eventually, VirtualClock } from '@myelin/testkit'
import {
  decodeStoredList,
  storedListsFolder,
} from '../../../../packages/admission/src/certificates/stored-lists.ts'

const root = mkdtempSync(join(tmpdir(), 'myelin-stored-lists-'))
after(() => rmSync(root, { recursive: true, force: true }))
const revoked = { code: 'SESSION_CERTIFICATE_REVOKED' }
const dayMs = 86_400_000
const listen = ['/ip4/127.0.0.1/tcp/0']
let starts = 0

function start({ anchors }: CertifiedSwarm, options: CreateAgentOptions): Promise<NodeAgent> {
  starts += 1
  const certificates = { admission: 'accept', anchors } as const
  return createAgent({ listen: [`/memory/stored-lists-${starts}`], certificates, ...options })
}

async function call({ agent }: CertifiedAgent, to: NodeAgent): Promise<void> {
  await agent.trust.add({ agent: to.id, roles: ['member'], source: 'manual', addedMs: 0 })
  await agent.disconnect(to.id)
  await agent.connect(to.addresses[0] as string)
}

async function storedEntries(store: Store): Promise<number[]> {
  const counts: number[] = []
  for (const name of await store.list(storedListsFolder)) {
    const signed = decodeStoredList(name, (await store.get(name)) ?? new Uint8Array())
    const list = signed && decodeRevocationList(signed.list)
    if (list?.ok) counts.push(list.value.entries.size)
  }
  return counts
}

test('a revocation outlasts a restart, the end of its list, and an older list', async () => {
  const clock = new VirtualClock()
  await using swarm = await CertifiedSwarm.open(clock)
  const lifetimeMs = 60 * dayMs
  const eva = await swarm.agent('eva', { lifetimeMs })
  const bob = await swarm.agent('bob', { lifetimeMs })
  const carol = await swarm.agent('carol', { lifetimeMs })
  const older = await swarm.authority.revoke(eva.issued.certificate.serialNumber, 'keyCompromise')
  assert.ok(older.ok)
  const store = memoryStore()
  {
    await using ann = await start(swarm, { store, clock })
    await call(bob, ann)
    ann.security.certificates.verifier.updateCrl(older.value.encoded)
    await eventually(async () => (await storedEntries(store)).length === 1)
    await swarm.revoke(bob, ann.security.certificates.verifier)
  }
  assert.deepEqual(await storedEntries(store), [2], 'only the newest list is kept')
  clock.skew(30 * dayMs)
  assert.ok(older.value.nextUpdateMs < clock.wallMs())
  for (const _ of ['first restart', 'second restart']) {
    await using ann = await start(swarm, { store, clock })
    const taken = ann.security.certificates.verifier.updateCrl(older.value.encoded)
    assert.deepEqual(taken, { ok: false, fault: 'crl_outdated' })
    for (const one of [bob, eva]) await assert.rejects(call(one, ann), revoked)
    await call(carol, ann)
  }
})

test('an enrolled agent stores a list before it has met any peer', async () => {
  const store = memoryStore()
  const certificates = { admission: 'require' } as const
  await using bob = await createAgent({ certificates })
  {
    await using ca = await runningAuthority()
    await using ann = await createAgent({ store, certificates })
    await ann.security.certificates.enrol(await ca.token('ann'))
    const { certificate } = await bob.security.certificates.enrol(await ca.token('bob'))
    await ca.authority.revoke(certificate.serialNumber, 'keyCompromise')
    await eventually(async () => (await storedEntries(store)).includes(1))
  }
  await using ann = await createAgent({ store, certificates, listen })
  await assert.rejects(bob.connect(ann.addresses[0] as string), revoked)
})

test('a peer that enrols while it is connected goes on, and can be revoked', async () => {
  await using ca = await runningAuthority()
  await using ann = await createAgent({ listen })
  await using bob = await createAgent({ listen, certificates: { admission: 'accept' } })
  const roles = ['member']
  await bob.join(await ann.invite({ roles }), { roles })
  await eventually(() => ann.peers().length === 1)
  ann.handle('json', () => 'here')
  await ann.security.certificates.enrol(await ca.token('ann'))
  assert.equal((await bob.request(ann.id, 'json', 0)).payload, 'here')
  const { certificate } = await bob.security.certificates.enrol(await ca.token('bob'))
  assert.equal((await bob.request(ann.id, 'json', 0)).payload, 'here')
  const ended = nextEnd(bob)
  await ca.authority.revoke(certificate.serialNumber, 'keyCompromise')
  assert.equal(await ended, revoked.code)
})

for (const when of ['before', 'after'])
  test(`a restored home refuses what was revoked ${when} the backup`, async () => {
    const top = mkdtempSync(join(root, 'case-'))
    const [home, folder, from] = [join(top, 'old'), join(top, 'new'), join(top, 'backup')]
    await using swarm = await CertifiedSwarm.open()
    const bob = await swarm.agent('bob')
    {
      await using ann = await start(swarm, { home })
      await call(bob, ann)
      if (when === 'after') await saveFolder({ folder: home, target: from })
      await swarm.revoke(bob, ann.security.certificates.verifier)
    }
    if (when === 'before') await saveFolder({ folder: home, target: from })
    const original = when === 'after' ? { after: home } : {}
    const { withdrawn } = await restoreFolder({ from, folder, ...original })
    if (when === 'after') assert.equal(withdrawn, 1)
    await using ann = await start(swarm, { home: folder })
    const verdict = ann.security.certificates.verifier.verify(bob.issued.chain)
    assert.deepEqual(verdict, { ok: false, fault: 'certificate_revoked' })
  })

test('a damaged list stops the start, and a failed write is repeated', async () => {
  await using swarm = await CertifiedSwarm.open()
  const bob = await swarm.agent('bob')
  const disk = fileStore(mkdtempSync(join(root, 'case-')))
  let failures = 0
  const put: Store['put'] = (key, value) => {
    if (!key.startsWith(storedListsFolder) || failures > 0) return disk.put(key, value)
    failures += 1
    return Promise.reject(new Error('the disk is full'))
  }
  const store = { ...disk, put }
  {
    await using ann = await start(swarm, { store })
    await call(bob, ann)
    await swarm.revoke(bob, ann.security.certificates.verifier)
    await eventually(() => failures === 1)
  }
  const [name = assert.fail()] = await store.list(storedListsFolder)
  await store.put(name, new Uint8Array(100))
  await assert.rejects(start(swarm, { store }), { code: 'NODE_HOME', message: /is damaged/ })
})
