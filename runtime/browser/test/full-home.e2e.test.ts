// An app whose peers send more than its home holds, and one whose disk is full.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { mib, silentLogger, utf8Decode, utf8Encode } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { MemoryFile, nodeHost } from '@myelin/fixtures/browser/node-host'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { assembleAgent } from '../src/assembly.ts'
import { openHostHome } from '../src/embedded/host-home.ts'
import { hostTransport } from '../src/embedded/host-transport.ts'
import { embed } from '../src/embedded/index.ts'
import { groups } from '../src/features/groups.ts'
import { vaults } from '../src/features/vaults.ts'

const features = [groups, vaults] as const
const text = (bytes: number) => 'x'.repeat(bytes)

async function openDesk(t: TestContext) {
  const desk = await createAgent({ name: 'desk', listen: ['/ip4/127.0.0.1/tcp/0'] })
  t.after(() => desk.close({ drainMs: 0 }))
  return desk
}

/** An app whose home has 150 kB for mail, and 100 kB each for groups and vaults. */
async function openSmallApp(t: TestContext) {
  const host = nodeHost()
  const shares = { mail: 150_000, groups: 100_000, vaults: 100_000 }
  const app = await assembleAgent(
    { home: 'main', features },
    {
      openHome: (name) =>
        openHostHome(host, name, { random: systemRandom, logger: silentLogger, shares }),
      transport: hostTransport(host),
      listenAdvice: '',
    },
  )
  t.after(() => app.close())
  return app
}

test('unread mail beyond the quota is refused, and dead letters keep their space', {
  tags: ['slow'],
}, async (t) => {
  const [desk, file] = [await openDesk(t), new MemoryFile()]
  const app = await (await embed(nodeHost(file))).createAgent({ home: 'main' })
  t.after(() => app.close())
  await app.join(await desk.invite({ roles: ['member'] }), { roles: ['member'] })
  const large = text(7 * mib)
  const assertFull = () =>
    assert.rejects(desk.mail.send(app.id, 'json', large, { retries: 0 }), /has no room/)
  const inbox = app.mail.inbox()
  for (const end of ['ack', 'refuse'] as const) {
    for (let i = 0; i < 4; i += 1) await desk.mail.send(app.id, 'json', large)
    await assertFull()
    for (let i = 0; i < 4; i += 1) await (await inbox.next())?.[end]()
  }
  await desk.mail.send(app.id, 'json', 'last')
  assert.equal((await inbox.next())?.payload, 'last')
  await assertFull()
  const letters = app.mail.box.deadLetters()
  assert.equal(letters.length, 4)
  for (const { number } of letters.slice(2)) await app.mail.box.forget(number)
  await app.close()
  assert.equal(Math.round((file.bytes?.length ?? 0) / mib), 14)
})

test('all that mail stores counts towards its share, however small each mail is', async (t) => {
  const [desk, app] = [await openDesk(t), await openSmallApp(t)]
  await app.join(await desk.invite({ roles: ['member'] }), { roles: ['member'] })
  let confirmed = 0
  await assert.rejects(async () => {
    for (; confirmed < 1000; confirmed += 1)
      await desk.mail.send(app.id, 'json', text(500), { retries: 0 })
  }, /has no room/)
  await assert.rejects(app.mail.send(desk.id, 'json', text(1000)), /no room for mail/)
  const waiting = desk.mail.send(app.id, 'json', text(1000))
  const inbox = app.mail.inbox()
  for (let i = 0; i < confirmed; i += 1) await (await inbox.next())?.ack()
  await waiting
  assert.equal((await inbox.next())?.payload, text(1000))
})

test('messages of a full group wait until earlier ones are read, and none is lost', async (t) => {
  const [desk, app] = [await openDesk(t), await openSmallApp(t)]
  await app.join(await desk.invite({ roles: ['member'] }), { roles: ['member'] })
  const team = await desk.groups.create('team')
  await team.invite(app.id)
  await eventually(async () => (await app.groups.invitations()).length === 1)
  const own = await app.groups.join('team')
  for (const i of [1, 2]) {
    await team.send('data', new Uint8Array(60_000).fill(i))
    await eventually(() => own.unread === i && app.mail.box.stats.unread.messages === 0)
  }
  await team.send('data', Uint8Array.of(3))
  await eventually(() => desk.mail.box.stats.outbox.length === 0)
  await desk.mail.send(app.id, 'json', 'mail goes on')
  assert.deepEqual([own.unread, app.mail.box.stats.unread.messages], [2, 2])
  const read: unknown[] = []
  for await (const { payload } of own.messages()) if (read.push(payload[0]) === 3) break
  assert.deepEqual(read, [1, 2, 3])
})

test('a vault that outgrows its share stops alone, and gives its space back', async (t) => {
  const app = await openSmallApp(t)
  const vault = await app.vault.create('board')
  await vault.set('kept', text(60_000))
  await assert.rejects(vault.set('more', text(60_000)), /no room for vaults/)
  assert.equal(vault.get('kept'), text(60_000))
  await app.groups.create('team')
  await app.vault.forget('board')
  await (await app.vault.create('next')).set('more', text(60_000))
})

test('on a full disk an app opens and reads, and it writes again when there is room', async (t) => {
  const [desk, before] = [await openDesk(t), new MemoryFile()]
  const open = async (file: MemoryFile) => {
    const myelin = await embed(nodeHost(file))
    const app = await myelin.createAgent({
      home: 'main',
      features,
      trust: [{ agent: desk.id, roles: ['member'] }],
    })
    t.after(() => app.close().catch(() => {}))
    return app
  }
  const first = await open(before)
  await first.join(await desk.invite({ roles: ['member'] }), { roles: ['member'] })
  const team = await desk.groups.create('team')
  await team.invite(first.id)
  await eventually(async () => (await first.groups.invitations()).length === 1)
  const joined = await first.groups.join('team')
  await team.send('data', utf8Encode('early'))
  await eventually(() => joined.unread === 1)
  await (await first.vault.create('board')).set('task', 'water')
  for (const i of [1, 2]) await desk.mail.send(first.id, 'json', i)
  const file = Object.assign(new MemoryFile(), { bytes: before.read(), changesLeft: 0 })
  before.changesLeft = 0
  await first.close().catch(() => {})

  const app = await open(file)
  let isConfirmed = false
  const stored = desk.mail.send(app.id, 'json', 3).then(() => {
    isConfirmed = true
  })
  const inbox = app.mail.inbox({ types: ['json'] })
  for (const i of [1, 2]) {
    const mail = await inbox.next()
    assert.equal(mail?.payload, i)
    await assert.rejects(mail.ack(), { code: 'EMBEDDED_HOME', message: /disk is full/ })
  }
  assert.equal((await app.vault.get('board')).get('task'), 'water')
  const messages = (await app.groups.open('team')).messages()
  const nextText = async () => utf8Decode((await messages.next()).value?.payload as Uint8Array)
  assert.equal(await nextText(), 'early')
  await team.send('data', utf8Encode('late'))
  await assert.rejects(app.mail.send(desk.id, 'json', 'refused'), { code: 'EMBEDDED_HOME' })
  assert.equal(isConfirmed, false)

  file.changesLeft = Number.POSITIVE_INFINITY
  await stored
  assert.equal((await inbox.next())?.payload, 3)
  assert.equal(await nextText(), 'late')
  await messages.return()
  await app.mail.send(desk.id, 'json', 'taken')
  assert.equal((await desk.mail.inbox({ types: ['json'] }).next())?.payload, 'taken')
  await app.close()
  assert.equal((await (await open(file)).mail.inbox({ types: ['json'] }).next())?.payload, 3)
})
