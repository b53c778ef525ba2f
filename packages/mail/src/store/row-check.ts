// Checks every row of mail when the file is opened. A row that cannot be read moves to the table `aside`, so the
// other mail goes on.

import type { Random } from '@myelin/base'
import {
  checksumOf,
  type Database,
  damage,
  damagedChecksum,
  matchesChecksum,
  moveAside,
  type Row,
  type Tables,
} from '@myelin/storage'
import { mailPackMessagesMax } from '../mailbox/limits.ts'
import { encodeMail, mailEpochBytes } from '../mailbox/mail-codec.ts'
import { decodeMails } from '../mailbox/mail-pack.ts'
import { type Mail, mailPriorities } from '../mailbox/ports.ts'
import { standInMail } from '../mailbox/stand-in.ts'
import { numbersReservedMax, reservedPrefix } from './lane-rows.ts'

interface BadRow {
  readonly table: keyof typeof keys
  /** The values of its key, in decimal. */
  readonly key: readonly string[]
}

const keys = { outbox: ['lane', 'sequence'], inbox: ['cursor'], dead: ['number'] } as const

const aside = `CREATE TABLE IF NOT EXISTS aside (
  number INTEGER PRIMARY KEY, place TEXT NOT NULL, mail BLOB NOT NULL
) STRICT`

/** Whether the table `name` has the row with this number. */
const has = (name: string, number: string) =>
  `EXISTS (SELECT 1 FROM ${name} WHERE number = ${number})`

const unreadWithoutMail = `DELETE FROM unread WHERE NOT EXISTS (
  SELECT 1 FROM inbox WHERE inbox.shelf = unread.shelf
  AND inbox.cursor BETWEEN unread.cursor AND unread.cursor + ${mailPackMessagesMax}
  AND inbox.cursor - inbox.messages < unread.cursor
)`

/** The mails of a row whose checksum the query has verified. */
export function unpack(database: Database, body: unknown): readonly Mail[] {
  const mails = mailsOf(body)
  if (mails === undefined) throw database.explain(damage('a mail is malformed'))
  return mails
}

/** After a repair of the file. Rows whose mail is damaged are left to `setBadRowsAside`. */
export function reconcileMail(
  database: Tables,
  incomplete: readonly string[],
  random: Random,
): void {
  database.sqlite.exec(`${unreadWithoutMail}; DELETE FROM note WHERE checksum = ${damagedChecksum}`)
  // Numbers may have been forgotten, and recipients take each number of an epoch only once.
  if (incomplete.includes('epoch') || incomplete.includes('lane') || incomplete.includes('peer')) {
    database.sqlite.exec(`DELETE FROM epoch;
      INSERT OR IGNORE INTO lane SELECT lane, max(sequence) + 1 FROM outbox GROUP BY lane`)
    database.run('INSERT INTO epoch VALUES (?)', [random.fill(new Uint8Array(mailEpochBytes))])
  }
  if (!incomplete.includes('outbox')) return
  const gaps = database.rows(`SELECT lane, sequence + 1,
    lead(sequence - messages + 1, 1, next) OVER (PARTITION BY lane ORDER BY sequence) FROM outbox JOIN lane USING (lane)`)
  for (const [lane, first, end] of gaps as readonly (readonly [number, number, number])[])
    for (let at = first; at < end; at += 1) addStandIn(database, [lane, at], random)
}

/** Returns the names of the rows that it has moved, such as `inbox 17`. */
export function setBadRowsAside(database: Database, random: Random): readonly string[] {
  const bad = [...badRows(database)]
  if (bad.length === 0) return []
  database.transaction(() => {
    database.sqlite.exec(aside)
    for (const row of bad) move(database, row, random)
    database.sqlite.exec(unreadWithoutMail)
  })
  return bad.map(nameOf)
}

/**
 * After a crash, reserved numbers (lane-rows.ts) have no mail. If earlier mail waits, they get
 * stand-ins, or the recipient would hold back the mail after them.
 */
export function fillReservedNumbers(database: Database, random: Random): void {
  // The note of earlier versions is empty, and stands for one number.
  const lanes = database.rows(
    `SELECT lane + 0.0, next + 0.0, min(max(value + 0.0, 1.0), ?) FROM lane
    JOIN note ON key = ? || lane`,
    [numbersReservedMax, reservedPrefix],
  ) as readonly (readonly [lane: number, next: number, reserved: number])[]
  if (lanes.length === 0) return
  database.transaction(() => {
    for (const [lane, next, reserved] of lanes) {
      const [row] = database.rows('SELECT max(sequence) + 0.0 FROM outbox WHERE lane = ?', [lane])
      const last = typeof row?.[0] === 'number' ? row[0] : next
      for (let at = Math.max(last + 1, next - Math.ceil(reserved)); at < next; at += 1)
        addStandIn(database, [lane, at], random)
      database.run('DELETE FROM note WHERE key = ?', [`${reservedPrefix}${lane}`])
    }
  })
}

function* badRows(database: Database): Generator<BadRow> {
  // Numbers are read as floating point, because Node.js throws for an integer above 2^53.
  const rowsOf = (table: BadRow['table'], more: string) => {
    const key = keys[table].join(" || ' ' || ")
    return database.iterate(`SELECT '' || ${key}, mail, checksum + 0.0, ${more} FROM ${table}`, [])
  }
  const keyOf = ([key]: Row) => String(key).split(' ')
  for (const row of rowsOf('outbox', `messages + 0.0, ${has('peer', 'lane / 4')}, sequence + 0.0`))
    if (soundMails(row)?.at(-1)?.sequence !== row[5]) yield { table: 'outbox', key: keyOf(row) }
  const isNamed = `${has('peer', 'peer')} AND ${has('type', 'shelf / 4')}`
  for (const row of rowsOf('inbox', `messages + 0.0, ${isNamed}`))
    if (soundMails(row) === undefined) yield { table: 'inbox', key: keyOf(row) }
  const isTimed = `at BETWEEN 0 AND ${Number.MAX_SAFE_INTEGER}`
  for (const row of rowsOf('dead', `1, ${has('peer', 'dead.peer')} AND ${isTimed}`))
    if (soundMails(row) === undefined) yield { table: 'dead', key: keyOf(row) }
}

function soundMails([, body, checksum, messages, isLinked]: Row): readonly Mail[] | undefined {
  const mails = matchesChecksum(body, checksum) ? mailsOf(body) : undefined
  return isLinked === 1 && mails?.length === messages ? mails : undefined
}

function mailsOf(body: unknown): readonly Mail[] | undefined {
  const mails = decodeMails(body as Uint8Array)
  return mails.ok && mails.value.length > 0 ? mails.value : undefined
}

function move(database: Database, row: BadRow, random: Random): void {
  const { table, key } = row
  const values = Object.fromEntries(keys[table].map((name, at) => [name, BigInt(key[at] ?? 0)]))
  moveAside(database, { table, key: values, into: 'aside', more: { place: nameOf(row) } })
  if (table === 'outbox') fillGap(database, key.map(Number) as [number, number], random)
}

/** The numbers of the row stay in use. They are those after the row before it, as far as a row can reach. */
function fillGap(
  database: Database,
  [lane, last]: readonly [number, number],
  random: Random,
): void {
  const [known] = database.rows(
    `SELECT (SELECT max(sequence) + 0.0 FROM outbox WHERE lane = ?1 AND sequence < ?2) FROM lane
    WHERE lane = ?1 AND next > ?2 AND ${has('peer', 'lane / 4')}`,
    [lane, last],
  )
  // Without an earlier mail, the next batch tells the recipient not to wait for these numbers.
  if (typeof known?.[0] !== 'number') return
  for (
    let sequence = Math.max(known[0], last - mailPackMessagesMax) + 1;
    sequence <= last;
    sequence += 1
  )
    addStandIn(database, [lane, sequence], random)
}

function addStandIn(
  database: Tables,
  [lane, sequence]: readonly [number, number],
  random: Random,
): void {
  const priority = mailPriorities[lane % 4] as Mail['priority']
  const body = encodeMail(standInMail({ priority, sequence }, random))
  database.run('INSERT INTO outbox VALUES (?, ?, ?, ?, 0, 1)', [
    lane,
    sequence,
    body,
    checksumOf(body),
  ])
}

function nameOf({ table, key }: BadRow): string {
  return [table, ...key].join(' ')
}
