// A disk fills up under a running agent, and has room again. What was confirmed is there, what could not be written is said,
// and everything goes on without a restart.

import assert from 'node:assert/strict'
import { renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { noSmallDisk, smallDisk } from '@myelin/fixtures/agents/small-disk'
import type { Group } from '@myelin/groups'
import { checkLog } from '@myelin/guard/audit'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, VirtualClock, verifies } from '@myelin/testkit'
import { AuditDatabase } from '../../../../packages/audit/src/audit-database.ts'
import { agentLogKey } from '../../../../packages/audit/src/log-origin.ts'

/** What an agent says while it runs. */
function notebook() {
  const events: string[] = []
  const logger = {
    log: (_level: string, event: string, fields: object = {}) =>
      void events.push(`${event} ${JSON.stringify(fields)}`),
    child: () => logger,
  }
  return { logger, events, has: (text: RegExp) => events.some((event) => text.test(event)) }
}

test('a required audit log lets nobody in while its disk is full, and then goes on', {
  skip: noSmallDisk,
}, async (t) => {
  verifies('R074')
  const disk = smallDisk(t, '3m')
  const file = join(disk.path, 'log.db')
  const notes = notebook()
  const audit = { mode: 'required', file } as const
  const listen = ['/memory/full-disk-audit']
  const alice = await createAgent({ name: 'alice', audit, listen, logger: notes.logger })
  await using bob = await createAgent({ name: 'bob' })
  const token = await alice.invite()
  disk.fill()
  await assert.rejects(bob.join(token), { code: 'SESSION_BUSY' })
  assert.ok(notes.has(/^audit-stopped .*full.*the log continues by itself/))
  disk.free()
  await eventually(() => notes.has(/^audit-resumed/))
  await bob.join(token)
  await alice.close()
  using log = AuditDatabase.read(file)
  const policy = { log: agentLogKey(alice.id), witnesses: [], quorum: 0 }
  const { damage, unsigned } = checkLog(log, { policy })
  assert.deepEqual([damage, unsigned], [undefined, 0])
  const text = Buffer.concat(log.entries(0, log.size).map((entry) => entry ?? Buffer.alloc(0)))
  assert.match(text.toString(), /peer_authenticated/)
  assert.match(text.toString(), /records_lost/)
})

test('an audit log by best effort begins when its disk has room, and the agent before', {
  skip: noSmallDisk,
}, async (t) => {
  const disk = smallDisk(t, '1m')
  disk.fill()
  const clock = new VirtualClock()
  const audit = { mode: 'best-effort', file: join(disk.path, 'log.db') } as const
  await using alice = await createAgent({ audit, clock })
  const log = () => alice.security.auditLog
  assert.equal(log(), undefined)
  disk.free()
  await eventually(
    async () => {
      if (log() !== undefined) return true
      await clock.advance(1000)
      return false
    },
    { everyMs: 20 },
  )
  assert.ok((await log()?.checkpoint())?.startsWith(alice.id))
})

test('an audit log that is taken away is written anew, whole', async (t) => {
  const { folderOf } = await import('@myelin/fixtures/guard/audit-scene')
  const folder = folderOf(t)
  const file = join(folder, 'log.db')
  const notes = notebook()
  const audit = { mode: 'required', file } as const
  const alice = await createAgent({ name: 'alice', audit, logger: notes.logger })
  const record = {
    kind: 'POLICY',
    fields: { event: 'changed', policy: 'a', digest: '', timestamp: '' },
  } as const
  const index = await alice.security.auditLog?.append(record)
  await alice.security.auditLog?.checkpoint()
  renameSync(file, join(folder, 'elsewhere.db'))
  for (const end of ['-wal', '-shm']) rmSync(`${file}${end}`)
  await assert.rejects(alice.security.auditLog?.append(record) as Promise<number>, /was deleted/)
  await eventually(() => notes.has(/^audit-resumed/))
  await alice.security.auditLog?.append(record)
  await alice.close()
  using log = AuditDatabase.read(file)
  assert.ok(log.size > (index ?? 0) + 1)
  const policy = { log: agentLogKey(alice.id), witnesses: [], quorum: 0 }
  assert.equal(checkLog(log, { policy }).damage, undefined)
})

test('bundles that were taken over outlive a full disk and a file that is taken away', {
  skip: noSmallDisk,
}, async (t) => {
  const disk = smallDisk(t, '3m')
  const notes = notebook()
  const home = join(disk.path, 'alice')
  const options = { home, dtn: { isOn: true }, logger: notes.logger }
  const lifetimeMs = 60_000
  const nodeOf = ({ network: { bundles } }: NodeAgent) => bundles?.node ?? assert.fail()
  const send = (agent: NodeAgent, text: string) => {
    const node = nodeOf(agent)
    return node.send({ destination: `${node.node}box`, payload: utf8Encode(text), lifetimeMs })
  }
  const alice = await createAgent(options)
  await send(alice, 'first')
  disk.fill()
  await assert.rejects(async () => send(alice, 'x'.repeat(100_000)), /full.*it continues by itself/)
  assert.ok(notes.has(/^bundle-store-failed/))
  disk.free()
  await eventually(() => notes.has(/^bundle-store-resumed/))
  await send(alice, 'second')
  for (const end of ['', '-wal', '-shm']) rmSync(join(home, `bundles.db${end}`))
  await assert.rejects(async () => send(alice, 'refused'), /was deleted/)
  await eventually(
    () => notes.events.filter((event) => /^bundle-store-resumed/.test(event)).length === 2,
  )
  await send(alice, 'third')
  await alice.close()
  await using again = await createAgent(options)
  const texts: (string | undefined)[] = []
  for (let i = 0; i < 3; i += 1) {
    const { delivery, done } = await nodeOf(again).collect(`${nodeOf(again).node}box`)
    texts.push(utf8Decode(delivery.payload))
    done()
  }
  assert.deepEqual(texts, ['first', 'second', 'third'])
  assert.equal(nodeOf(again).usage.bundles, 0)
})

test('a group goes on after a full disk and a file that is taken away: nothing said in it is lost', {
  skip: noSmallDisk,
}, async (t) => {
  const disk = smallDisk(t, '4m')
  const notes = notebook()
  const home = join(disk.path, 'alice')
  const [address, logger] = ['/memory/full-disk-group', notes.logger]
  // Mail has a disk of its own, so that frames of the group come.
  const mailbox = { file: join(disk.path, '..', 'mail.db') }
  const options = { name: 'alice', home, mailbox, listen: [address], logger }
  const alice = await createAgent(options)
  await using bob = await createAgent({ name: 'bob' })
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  const team = await alice.groups.create('team')
  await team.invite(bob.id)
  await eventually(async () => (await bob.groups.invitations()).length > 0)
  const bobs = await bob.groups.join('team')
  const heard: string[] = []
  const listening = listen(bobs, heard)
  await team.send('note', utf8Encode('alice 1'))
  disk.fill()
  // What has begun is finished when there is room; nothing else begins.
  await assert.rejects(team.send('note', utf8Encode(`alice 2${' '.repeat(9000)}`)), /full/)
  await assert.rejects(team.send('note', utf8Encode('never')), { code: 'NODE_GROUPS' })
  await bobs.send('note', utf8Encode('bob 1'))
  await bobs.update()
  assert.ok(notes.has(/^groups-failed/))
  disk.free()
  await eventually(() => heard.includes('alice 2') && team.unread > 0)
  await eventually(() => team.epoch === bobs.epoch)
  for (const end of ['', '-wal']) rmSync(join(home, `groups.sqlite${end}`))
  await assert.rejects(team.send('note', utf8Encode('alice 3')), /was deleted/)
  await eventually(() => heard.includes('alice 3'))
  await team.send('note', utf8Encode('alice 4'))
  await eventually(() => heard.includes('alice 4'))
  assert.deepEqual(heard, ['alice 1', 'alice 2', 'alice 3', 'alice 4'])
  await alice.close()
  // All of it is on the disk.
  await using again = await createAgent(options)
  const found = await again.groups.open('team')
  assert.deepEqual([found.unread, found.authenticator], [1, bobs.authenticator])
  await again.connect(bob.id).catch(() => {})
  await bobs[Symbol.asyncDispose]()
  await listening
})

async function listen(group: Group, heard: string[]): Promise<void> {
  for await (const { payload } of group.messages()) heard.push((utf8Decode(payload) ?? '').trim())
}
