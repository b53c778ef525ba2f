// The records of groups in SQLite. Changes in one turn of the event loop form one transaction,
// which is synced before it counts. Deleted data is overwritten in the file and in its log, as far
// as the disk allows.
//
// Groups continue in memory after a failed write, so its changes are kept. They are written first
// when the file can be written again. Keys that were used once are deleted from the file before
// anything else.

import { existsSync } from 'node:fs'
import { type Clock, describeError, type Logger } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import { checksumOf, Database, DatabasePlace, Reopener, requireRoom } from '@myelin/storage'
import { migrations } from '../migrations/index.ts'
import type { GroupStore } from '../ports.ts'

const schema = `
  CREATE TABLE records (key TEXT PRIMARY KEY, value BLOB NOT NULL, checksum INTEGER) STRICT, WITHOUT ROWID;
`

/**
 * Number of log pages after which the log is written back and truncated, so that old keys do not
 * stay in it for long.
 */
const logPagesMax = 256
/** How long a file is not tried again after a failed write. */
const retryMs = 1000

type Changes = ReadonlyMap<string, Uint8Array | undefined>

export interface GroupDatabaseParts {
  readonly clock: Clock
  readonly logger: Logger
}

export class GroupDatabase implements GroupStore, Disposable {
  readonly #path: string
  readonly #parts: GroupDatabaseParts
  readonly #recovered: (() => void)[] = []
  #open: OpenRecords
  /** The last change of each record that is not in the file yet. */
  #waiting = new Map<string, Uint8Array | undefined>()
  #written: Promise<void> | undefined
  #failure: NodeError | undefined
  readonly #reopener: Reopener
  #isClosed = false

  private constructor(path: string, parts: GroupDatabaseParts) {
    this.#path = path
    this.#parts = parts
    this.#open = new OpenRecords(path)
    this.#reopener = new Reopener({
      clock: parts.clock,
      pauseMs: () => retryMs,
      open: () => this.#reopen(),
      failed: (cause) => this.#refuse(cause),
      reopened: () => {
        parts.logger.log('info', 'groups-recovered')
        for (const tell of this.#recovered) tell()
      },
    })
  }

  /** Opens the file, or creates it. Throws `NODE_GROUPS`, also if another process has it open. */
  static open(path: string, parts: GroupDatabaseParts): GroupDatabase {
    try {
      return new GroupDatabase(path, parts)
    } catch (cause) {
      const message = `cannot open the groups in ${path}: ${describeError(cause)}`
      throw new NodeError('NODE_GROUPS', message, { kind: 'recoverable', cause })
    }
  }

  get failure(): Error | undefined {
    return this.#failure
  }

  watchRecovery(recovered: () => void): void {
    this.#recovered.push(recovered)
  }

  async read(prefix: string): Promise<readonly (readonly [string, Uint8Array])[]> {
    if (this.#isClosed) throw this.#failure
    const records = new Map(this.#open.read(prefix))
    for (const [key, value] of this.#waiting) {
      if (!key.startsWith(prefix)) continue
      if (value === undefined) records.delete(key)
      else records.set(key, value)
    }
    return [...records].sort(([a], [b]) => (a < b ? -1 : 1))
  }

  write(changes: Changes): Promise<void> {
    for (const [key, value] of changes) this.#waiting.set(key, value)
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    this.#written ??= Promise.resolve().then(() => {
      this.#written = undefined
      if (this.#isClosed) throw this.#failure
      try {
        this.#commit()
      } catch (cause) {
        this.#reopener.start()
        throw this.#refuse(cause)
      }
    })
    return this.#written
  }

  /** Changes that the file does not accept now are lost. They have been reported. */
  close(): void {
    this.#reopener.stop()
    try {
      if (this.#failure !== undefined && !this.#isClosed) this.#reopen()
    } catch (cause) {
      this.#refuse(cause)
    }
    // A later write must not count as a failure of the disk, whose retry would open the file again.
    this.#isClosed = true
    this.#failure = new NodeError('NODE_GROUPS', 'the agent is closed', {
      kind: 'usage',
      reason: 'closed',
    })
    this.#open[Symbol.dispose]()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  #commit(): void {
    this.#open.commit(this.#waiting)
    this.#waiting = new Map()
  }

  #refuse(cause: unknown): NodeError {
    const error = groupsError('the groups cannot be written', cause)
    const isNews = this.#failure?.message !== error.message
    this.#failure = error
    if (isNews) this.#parts.logger.log('error', 'groups-failed', { reason: error.message })
    return error
  }

  #reopen(): void {
    this.#open.restore()
    this.#open[Symbol.dispose]()
    if (!existsSync(this.#path)) throw new Error(`${this.#path} is gone`)
    this.#open = new OpenRecords(this.#path)
    this.#open.requireRoom()
    this.#commit()
    this.#failure = undefined
  }
}

/** One connection to the file. */
class OpenRecords implements Disposable {
  readonly #database: Database
  readonly #place: DatabasePlace

  constructor(path: string) {
    const pragmas = `PRAGMA synchronous = FULL; PRAGMA secure_delete = ON;
      PRAGMA wal_autocheckpoint = ${logPagesMax}`
    this.#database = Database.open(path, {
      access: 'exclusive',
      format: { schema, migrations },
      pragmas,
      inUse: (cause) =>
        new Error('another process has them open; use them through that agent, or stop it', {
          cause,
        }),
    })
    try {
      this.#database.checkpoint()
      this.#place = new DatabasePlace(path)
    } catch (error) {
      this.#database[Symbol.dispose]()
      throw error
    }
  }

  read(prefix: string): readonly (readonly [string, Uint8Array])[] {
    const sql = 'SELECT key, value, checksum FROM records WHERE substr(key, 1, ?) = ? ORDER BY key'
    return this.#database
      .rows(sql, [prefix.length, prefix])
      .map(([key, value]) => [String(key), value as Uint8Array])
  }

  commit(changes: Changes): void {
    this.#database.transaction(() => {
      for (const [key, value] of changes) {
        if (value === undefined) this.#database.run('DELETE FROM records WHERE key = ?', [key])
        else
          this.#database.run('INSERT OR REPLACE INTO records VALUES (?, ?, ?)', [
            key,
            value,
            checksumOf(value),
          ])
      }
    })
    this.#place.require()
  }

  /** Writes a file that was removed again. */
  restore(): void {
    if (this.#database.sqlite.isOpen) this.#place.restore(this.#database.sqlite)
  }

  requireRoom(): void {
    requireRoom(this.#database.sqlite)
  }

  /** May be called more than once. */
  [Symbol.dispose](): void {
    if (!this.#database.sqlite.isOpen) return
    try {
      this.#database.checkpoint()
    } finally {
      this.#database[Symbol.dispose]()
    }
  }
}

function groupsError(text: string, cause: unknown): NodeError {
  const reason = `${describeError(cause)}; correct this, and open changes are written`
  return new NodeError('NODE_GROUPS', `${text}: ${reason}`, { kind: 'recoverable', cause })
}
