// Rows of mail that the disk has damaged or does not take.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { systemRandom as random } from '@myelin/base/system'
import { AgentKeys } from '@myelin/identity'
import type { Mail } from '@myelin/mail'
import { eventually } from '@myelin/testkit'
import { MailDatabase } from '../../../../packages/mail/src/store/mail-database.ts'
import { createAgent } from '../../src/index.ts'

const peer = AgentKeys.generate(random).agent
const lane = { to: peer, priority: 'normal' } as const
const all = { messagesMax: 100, bytesMax: 2 ** 20 }
const newFolder = () => mkdtempDisposableSync(join(tmpdir(), 'myelin-mail-rows-'))

function mailOf(sequence: number): Mail {
  const usual = { type: 'data', priority: 'normal', receipt: 'stored', isKeyed: false } as const
  const times = { createdMs: Date.now(), expiresMs: Date.now() + 3_600_000 }
  const id = new Uint8Array(16).fill(sequence)
  return { ...usual, ...times, id, sequence, payload: Uint8Array.of(sequence) }
}

/** Writes three rows to each table of mail, and then runs the statements. */
async function damagedFile(path: string, statements: string): Promise<void> {
  const store = MailDatabase.open(path, { random })
  for (const mail of [1, 2, 3].map(mailOf)) {
    store.post(peer, mail)
    store.accept(peer, mail)
    store.bury({ side: 'in', peer, reason: 'expired', atMs: 5, mail })
    await store.settled()
  }
  await store.close()
  using file = new DatabaseSync(path)
  file.exec(statements)
}

const secondRows = `UPDATE outbox SET mail = x'00' WHERE sequence = 2;
  UPDATE inbox SET checksum = 9223372036854775807 WHERE cursor = 2;
  UPDATE dead SET at = 9223372036854775807 WHERE number = 2`

test('damaged rows are set aside, and the mail around them goes on', async () => {
  using folder = newFolder()
  const path = join(folder.path, 'mail.db')
  await damagedFile(path, secondRows)
  const named: string[] = []
  const store = MailDatabase.open(path, { random, setAside: (row) => void named.push(row) })
  assert.match(named.join(), /^outbox \d+ 2,inbox 2,dead 2$/)
  const unread = store.unread({ type: 'data', priority: 'normal', after: 0 }, all)
  assert.deepEqual(
    unread.map(({ sequence }) => sequence),
    [1, 3],
  )
  assert.deepEqual(store.unreadUse(), [{ from: peer, messages: 2, bytes: 2 }])
  assert.deepEqual(
    store.deadLetters(0, 9).map(({ number }) => number),
    [1, 3],
  )
  // The recipient waits for each number.
  assert.deepEqual(
    store.outgoing(lane, 1, all).map(({ type }) => type),
    ['data', '', 'data'],
  )
  await store.close()
  using file = new DatabaseSync(path)
  assert.deepEqual(
    file
      .prepare('SELECT place FROM aside')
      .all()
      .map(({ place }) => place),
    named,
  )
})

test('an agent starts with damaged rows in its mailbox and its relay, and names them', async () => {
  using folder = newFolder()
  const options = { name: 'alice', home: folder.path, relay: { isOn: true } }
  await (await createAgent(options)).close()
  const note = "INSERT INTO note VALUES ('sent/a/b', '{', NULL)"
  await damagedFile(join(folder.path, 'mail', 'mail.db'), `${secondRows}; ${note}`)
  await damagedFile(join(folder.path, 'mail', 'relay.db'), secondRows)
  const events: string[] = []
  const logger = { log: (_: string, event: string) => void events.push(event), child: () => logger }
  await using alice = await createAgent({ ...options, listen: ['/memory/mail-rows'], logger })
  await using bob = await createAgent({ name: 'bob' })
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  await bob.send(alice.id, 'data', Uint8Array.of(1), { receipt: 'stored' })
  await eventually(() => events.filter((event) => event === 'mail-set-aside').length === 7)
  assert.ok(!events.includes('mailbox-failed'))
})

test('a write that fails within a query fails its whole transaction', async () => {
  using folder = newFolder()
  const path = join(folder.path, 'mail.db')
  const full =
    "CREATE TRIGGER full BEFORE INSERT ON inbox BEGIN SELECT RAISE(ROLLBACK, 'full'); END"
  await damagedFile(path, full)
  const store = MailDatabase.open(path, { random })
  store.accept(peer, mailOf(4))
  store.note('lane/a', '5')
  assert.throws(() => store.unreadUse())
  store.notes('')
  await assert.rejects(store.settled(), { code: 'NODE_MAILBOX' })
  await store.close()
  // With this note, the mail would count as repeated when it comes again.
  using file = new DatabaseSync(path)
  assert.deepEqual(file.prepare("SELECT * FROM note WHERE key = 'lane/a'").all(), [])
})
