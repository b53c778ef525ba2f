// The tables of mail and their file. Only one process can open it, all of it is synced to disk, and
// it is checked for damage when it is opened.

import { describeError, NodeError, type Random } from '@myelin/base'
import { Database, type DatabaseFormat, explain, leaveMark, readMark } from '@myelin/storage'
import { mailEpochBytes } from '../mailbox/mail-codec.ts'
import { migrations } from './migrations/index.ts'
import { putNote } from './note-rows.ts'
import { reconcileMail } from './row-check.ts'

/** In larger files, only the checksums of the mails show damage (row-check.ts). */
const checkedBytesMax = 128 * 1024 * 1024

// A lane is 4 · peer + priority, and a queue (`shelf`) 4 · type + priority. A row of outbox, inbox or unread
// holds as many mails as `messages` says, and its number is that of the last one.
const schema = `
  CREATE TABLE epoch (epoch BLOB NOT NULL) STRICT;
  CREATE TABLE note (key TEXT PRIMARY KEY, value TEXT NOT NULL, checksum INTEGER) STRICT, WITHOUT ROWID;
  CREATE TABLE peer (number INTEGER PRIMARY KEY, name TEXT NOT NULL) STRICT;
  CREATE TABLE type (number INTEGER PRIMARY KEY, name TEXT NOT NULL) STRICT;
  CREATE TABLE lane (lane INTEGER PRIMARY KEY, next INTEGER NOT NULL) STRICT;
  CREATE TABLE outbox (
    lane INTEGER NOT NULL, sequence INTEGER NOT NULL, mail BLOB NOT NULL, checksum INTEGER NOT NULL,
    bytes INTEGER NOT NULL, messages INTEGER NOT NULL DEFAULT 1,
    PRIMARY KEY (lane, sequence)
  ) STRICT, WITHOUT ROWID;
  CREATE TABLE inbox (
    cursor INTEGER PRIMARY KEY AUTOINCREMENT, shelf INTEGER NOT NULL, peer INTEGER NOT NULL, mail BLOB NOT NULL,
    checksum INTEGER NOT NULL, messages INTEGER NOT NULL DEFAULT 1
  ) STRICT;
  CREATE TABLE unread (
    shelf INTEGER NOT NULL, cursor INTEGER NOT NULL, peer INTEGER NOT NULL, bytes INTEGER NOT NULL,
    messages INTEGER NOT NULL DEFAULT 1,
    PRIMARY KEY (shelf, cursor)
  ) STRICT, WITHOUT ROWID;
  CREATE TABLE dead (
    number INTEGER PRIMARY KEY AUTOINCREMENT, side TEXT NOT NULL, peer INTEGER NOT NULL, reason TEXT NOT NULL,
    at INTEGER NOT NULL, mail BLOB NOT NULL, checksum INTEGER NOT NULL
  ) STRICT;
`

/** The note with the mark beside the file, which shows whether it is a copy. */
const placeKey = 'place'

export class MailTables implements Disposable {
  readonly path: string
  readonly database: Database
  readonly epoch: Uint8Array
  /**
   * True if the file is a copy with waiting mail. New mail may then be taken for mail that was sent
   * after the copy was made.
   */
  readonly isStale: boolean

  private constructor(path: string, database: Database, random: Random) {
    this.path = path
    this.database = database
    const epoch = this.#recover()
    const mark = `${path}-place`
    const [known] = this.database.rows('SELECT value FROM note WHERE key = ?', [placeKey])
    // An earlier version has left no mark, so it is not known.
    const isCopy = known !== undefined && known[0] !== readMark(mark)
    // Waiting mail keeps its epoch, because its recipients may have received it with that. A later
    // start does the rest.
    this.isStale = isCopy && this.database.rows('SELECT 1 FROM outbox LIMIT 1').length > 0
    this.epoch = isCopy && !this.isStale ? this.#beginAnew(random) : epoch
    if (known === undefined || (isCopy && !this.isStale)) this.#takePlace(mark)
  }

  /** Throws `NODE_MAILBOX`. */
  static open(path: string, random: Random): MailTables {
    const inUse = `another process is using the mailbox ${path}; stop that process first`
    let database: Database | undefined
    try {
      database = Database.open(path, {
        access: 'one-writer',
        format: formatOf(path, random),
        pageBytes: 8192,
        checkedBytesMax,
        // GroupCommit syncs the log instead.
        pragmas: `PRAGMA synchronous = NORMAL; PRAGMA wal_autocheckpoint = 4000;
          PRAGMA cache_size = -32768`,
        inUse: (cause) => mailboxError(inUse, cause),
      })
      return new MailTables(path, database, random)
    } catch (cause) {
      database?.[Symbol.dispose]()
      throw openingError(path, cause)
    }
  }

  [Symbol.dispose](): void {
    this.database[Symbol.dispose]()
  }

  #recover(): Uint8Array {
    if (!this.database.checkpoint())
      throw mailboxError(`another process keeps reading ${this.path}; stop that process first`)
    for (const _ of this.database.iterate('SELECT value, checksum FROM note'));
    return new Uint8Array(this.database.rows('SELECT epoch FROM epoch')[0]?.[0] as Uint8Array)
  }

  #takePlace(mark: string): void {
    putNote(this.database, placeKey, leaveMark(mark))
  }

  /**
   * After the copy was made, the original may have used more numbers, which recipients know. A new
   * epoch starts without such numbers.
   */
  #beginAnew(random: Random): Uint8Array {
    const epoch = random.fill(new Uint8Array(mailEpochBytes))
    this.database.run('UPDATE epoch SET epoch = ?', [epoch])
    return epoch
  }
}

function formatOf(path: string, random: Random): DatabaseFormat {
  return {
    schema,
    fill: (database) =>
      database.run('INSERT INTO epoch VALUES (?)', [random.fill(new Uint8Array(mailEpochBytes))]),
    migrations,
    items: ['outbox', 'inbox', 'dead'],
    itemValues: ['note'],
    reconcile: (database, incomplete) => reconcileMail(database, incomplete, random),
    unknown: (found) =>
      mailboxError(
        `${path} has format ${found}, but this version of Myelin reads format ${migrations.length + 1}`,
      ),
  }
}

export function openingError(path: string, cause: unknown): NodeError {
  if (cause instanceof NodeError) return cause
  return mailboxError(
    `cannot open the mailbox ${path}: ${describeError(explain(path, cause))}`,
    cause,
  )
}

export function mailboxError(message: string, cause?: unknown): NodeError {
  return new NodeError('NODE_MAILBOX', message, { kind: 'usage', cause })
}
