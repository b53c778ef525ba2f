// A mailbox of an earlier format goes on: its mails are where they were, and new ones stand behind them.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { crc32 } from 'node:zlib'
import { systemRandom } from '@myelin/base/system'
import { AgentKeys } from '@myelin/identity'
import { encodeMail, type Mail } from '@myelin/mail'
import { MailDatabase } from '../src/store/mail-database.ts'

const peer = AgentKeys.generate(systemRandom).agent
const all = { messagesMax: 1000, bytesMax: 1e9 }

const mailOf = (sequence: number): Mail => ({
  id: new Uint8Array(16).fill(sequence),
  type: 'data',
  priority: 'normal',
  sequence,
  createdMs: 1_700_000_000_000,
  expiresMs: 1_700_000_600_000,
  receipt: 'stored',
  isKeyed: false,
  payload: new Uint8Array(10 * sequence).fill(sequence),
})

/** Format 1 as it was released: four mails wait, and five have come, of which two are read. */
function writeFormat1(path: string): void {
  using database = new DatabaseSync(path)
  database.exec(`
    CREATE TABLE epoch (epoch BLOB NOT NULL) STRICT;
    CREATE TABLE note (key TEXT PRIMARY KEY, value TEXT NOT NULL) STRICT, WITHOUT ROWID;
    CREATE TABLE peer (number INTEGER PRIMARY KEY, name TEXT NOT NULL) STRICT;
    CREATE TABLE type (number INTEGER PRIMARY KEY, name TEXT NOT NULL) STRICT;
    CREATE TABLE lane (lane INTEGER PRIMARY KEY, next INTEGER NOT NULL) STRICT;
    CREATE TABLE outbox (
      lane INTEGER NOT NULL, sequence INTEGER NOT NULL, mail BLOB NOT NULL, checksum INTEGER NOT NULL,
      bytes INTEGER NOT NULL, PRIMARY KEY (lane, sequence)
    ) STRICT, WITHOUT ROWID;
    CREATE TABLE inbox (
      cursor INTEGER PRIMARY KEY AUTOINCREMENT, shelf INTEGER NOT NULL, peer INTEGER NOT NULL,
      mail BLOB NOT NULL, checksum INTEGER NOT NULL
    ) STRICT;
    CREATE TABLE unread (
      shelf INTEGER NOT NULL, cursor INTEGER NOT NULL, peer INTEGER NOT NULL, bytes INTEGER NOT NULL,
      PRIMARY KEY (shelf, cursor)
    ) STRICT, WITHOUT ROWID;
    CREATE TABLE dead (
      number INTEGER PRIMARY KEY AUTOINCREMENT, side TEXT NOT NULL, peer INTEGER NOT NULL,
      reason TEXT NOT NULL, at INTEGER NOT NULL, mail BLOB NOT NULL, checksum INTEGER NOT NULL
    ) STRICT;
    INSERT INTO epoch VALUES (x'0102030405060708');
    INSERT INTO type VALUES (1, 'data');
    INSERT INTO lane VALUES (6, 5);
    PRAGMA user_version = 1;
  `)
  database.prepare('INSERT INTO peer VALUES (1, ?)').run(peer)
  const [outbox, inbox, unread] = [
    'INSERT INTO outbox VALUES (6, ?, ?, ?, ?)',
    'INSERT INTO inbox VALUES (?, 6, 1, ?, ?)',
    'INSERT INTO unread VALUES (6, ?, 1, ?)',
  ].map((sql) => database.prepare(sql)) as [Statement, Statement, Statement]
  for (const sequence of [1, 2, 3, 4, 5]) {
    const mail = mailOf(sequence)
    const body = encodeMail(mail)
    if (sequence < 5) outbox.run(sequence, body, crc32(body), mail.payload.length)
    inbox.run(sequence, body, crc32(body))
    if (sequence > 2) unread.run(sequence, mail.payload.length)
  }
}
type Statement = ReturnType<DatabaseSync['prepare']>

test('a mailbox of format 1 keeps its mails, and those that come later stand behind them', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-formats-'))
  const path = join(folder, 'mail.db')
  const lane = { to: peer, priority: 'normal' } as const
  const open = () => MailDatabase.open(path, { random: systemRandom })
  const numbersOf = (store: MailDatabase) => ({
    waiting: store.outgoing(lane, 1, all).map(({ sequence }) => sequence),
    unread: store
      .unread({ type: 'data', priority: 'normal', after: 0 }, all)
      .map(({ cursor }) => cursor),
    read: store.history(0, all).flatMap(({ cursor, isRead }) => (isRead ? [cursor] : [])),
    uses: store.unreadUse(),
  })
  try {
    writeFormat1(path)
    let store = open()
    assert.deepEqual([...store.epoch], [1, 2, 3, 4, 5, 6, 7, 8])
    assert.deepEqual(numbersOf(store), {
      waiting: [1, 2, 3, 4],
      unread: [3, 4, 5],
      read: [1, 2],
      uses: [{ from: peer, messages: 3, bytes: 120 }],
    })
    for (const sequence of [5, 6, 7]) store.post(peer, mailOf(sequence))
    for (const sequence of [6, 7, 8]) assert.equal(store.accept(peer, mailOf(sequence)), sequence)
    store.confirm(lane, [2, 3, 4, 5, 6])
    for (const cursor of [4, 5, 6, 7]) assert.ok(store.finish(cursor))
    await store.settled()
    await store.close()
    store = open()
    assert.deepEqual(numbersOf(store), {
      waiting: [1, 7],
      unread: [3, 8],
      read: [1, 2, 4, 5, 6, 7],
      uses: [{ from: peer, messages: 2, bytes: 110 }],
    })
    assert.deepEqual(store.outgoing(lane, 7, all), [mailOf(7)])
    await store.close()
  } finally {
    rmSync(folder, { recursive: true })
  }
})
