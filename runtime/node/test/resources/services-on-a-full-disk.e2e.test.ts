// The disk of a relay, of an authority and of a log file fills up and has room again, and nobody starts anything anew.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { CertificateAuthority } from '@myelin/authority'
import { type Logger, silentLogger } from '@myelin/base'
import { fileStore, memoryStore, systemRandom } from '@myelin/base/system'
import { callAgent } from '@myelin/daemon/control/call'
import { noSmallDisk, smallDisk } from '@myelin/fixtures/agents/small-disk'
import { rootSettings } from '@myelin/fixtures/certificates/test-authority'
import { fileKeys } from '@myelin/identity'
import { MemoryMailStore } from '@myelin/mail'
import { coreOf, createAgent, createAgentForTask } from '@myelin/node'
import { rotatingFile } from '../../../../packages/logs/src/log-file.ts'

const skip = noSmallDisk

test('a relay confirms no mail that it cannot keep, and keeps it when there is room', {
  skip,
}, async (t) => {
  const disk = smallDisk(t, '4m')
  const listen = ['/memory/full-relay']
  const home = join(disk.path, 'relay')
  const refused = Promise.withResolvers<void>()
  const logger: Logger = {
    log: (_level, event) => event === 'mailbox-failed' && refused.resolve(),
    child: () => logger,
  }
  await using relay = await createAgent({ home, listen, relay: { isOn: true }, logger })
  const use = [`/memory/full-relay/p2p/${relay.id}`]
  await using alice = await createAgent({ relay: { use } })
  const [store, mailStore] = [memoryStore(), new MemoryMailStore(systemRandom)]
  const bob = await createAgent({ relay: { use }, store })
  const pairs = [
    [relay, alice],
    [relay, bob],
    [alice, bob],
    [bob, alice],
  ] as const
  for (const [one, { id }] of pairs)
    await one.trust.add({ agent: id, roles: ['member'], source: 'manual', addedMs: 1 })
  await Promise.all([alice, bob].map((agent) => agent.connect(relay.id)))
  await bob.close()
  const send = (bytes: number) =>
    alice.send(bob.id, 'data', new Uint8Array(bytes), { receipt: 'stored' })
  assert.equal((await send(1)).signer, relay.id)
  disk.fill()
  let isStored = false
  const second = send(30_000).then((receipt) => {
    isStored = true
    return receipt
  })
  await refused.promise
  assert.equal(isStored, false)
  disk.free()
  assert.equal((await second).signer, relay.id)
  await using back = await createAgent({ relay: { use }, store, mailStore })
  await back.connect(relay.id)
  const inbox = back.mail.inbox({ types: ['data'] })
  const sizes = [await inbox.next(), await inbox.next()].map(
    (mail) => (mail?.payload as Uint8Array | undefined)?.length,
  )
  assert.deepEqual(sizes, [1, 30_000])
})

test('an authority refuses to sign what it cannot write down, and signs when there is room', {
  skip,
}, async (t) => {
  const disk = smallDisk(t, '2m')
  await using keys = fileKeys({
    store: fileStore(disk.path),
    passphrase: undefined,
    random: systemRandom,
  })
  const path = join(disk.path, 'register.sqlite')
  using authority = await CertificateAuthority.open({ path, keys })
  await authority.createIssuer('root', rootSettings())
  const issuer = authority.issuers.byLabel('root-1') ?? assert.fail()
  const key = (await authority.issuers.keyOf('root-1')) ?? assert.fail()
  const { number } = await authority.lists.publish(issuer, key)
  disk.fill()
  for (const write of [
    () => authority.createIssuer('second', rootSettings()),
    () => authority.lists.publish(issuer, key),
  ])
    await assert.rejects(write, { code: 'AUTHORITY_STORE', message: /full/ })
  disk.free()
  assert.ok((await authority.lists.publish(issuer, key)).number > number)
  await authority.createIssuer('second', rootSettings())
})

test('a log file has whole lines alone, those after a full disk too', { skip }, (t) => {
  const disk = smallDisk(t, '1m')
  const path = join(disk.path, 'agent.log')
  const failures: string[] = []
  const onFailure = (message: string) => void failures.push(message)
  const log = rotatingFile({ path, maxBytes: 1e9, maxFiles: 2, onFailure })
  const line = (number: number) => `${JSON.stringify({ number, text: 'x'.repeat(5000) })}\n`
  log.write(line(1))
  disk.fill()
  // A part of it fits into what the file has of its last page.
  log.write(line(2))
  assert.match(failures.join(), /ENOSPC.*check log\.file/)
  disk.free()
  log.write(line(3))
  log.close()
  const numbers = readFileSync(path, 'utf8')
    .trim()
    .split('\n')
    .map((text) => JSON.parse(text).number)
  assert.deepEqual([numbers, log.linesLost], [[1, 3], 1])
})

/** SQLite uses its log again after a checkpoint, so a small change would need no room. */
function emptyLog(home: string): void {
  using database = new DatabaseSync(join(home, 'home.db'))
  database.exec('PRAGMA wal_checkpoint(TRUNCATE)')
}

test('a removal that a full disk has refused is stored when it is repeated', {
  skip,
}, async (t) => {
  const disk = smallDisk(t, '4m')
  const home = join(disk.path, 'home')
  await using thief = await createAgent()
  await using agent = await createAgent({ home, control: true })
  const remove = () => callAgent(home, 'trust-remove', { agent: thief.id })
  emptyLog(home)
  disk.fill()
  await assert.rejects(remove(), /full/)
  await assert.rejects(remove(), /full/)
  assert.equal(coreOf(agent).security.access.isRemoved(thief.id), true)
  disk.free()
  await remove()
  // As after a kill: this one has only what is on the disk.
  await using other = await createAgentForTask({ home, logger: silentLogger })
  assert.equal(coreOf(other).security.access.isRemoved(thief.id), true)
})

test('of two removals at once on a full disk, neither reports success', { skip }, async (t) => {
  const disk = smallDisk(t, '4m')
  await using thief = await createAgent()
  await using agent = await createAgent({ home: join(disk.path, 'home'), logger: silentLogger })
  emptyLog(join(disk.path, 'home'))
  disk.fill()
  const outcomes = await Promise.allSettled(
    [1, 2].map(() => coreOf(agent).security.access.shutOut(thief.id)),
  )
  disk.free()
  assert.deepEqual(
    outcomes.map(({ status }) => status),
    ['rejected', 'rejected'],
  )
})
