// The file with the publications that an agent retains, and with the cursors of its readers. Changes
// of one turn share a transaction. After a failed write it accepts nothing, and has to be opened again.

import { describeError } from '@myelin/base'
import { Database, GroupCommit } from '@myelin/storage'
import { topicError } from './errors.ts'

const schema = `
  CREATE TABLE logs (number INTEGER PRIMARY KEY, topic TEXT NOT NULL UNIQUE, created_ms INTEGER NOT NULL,
    first INTEGER NOT NULL, last INTEGER NOT NULL, last_ms INTEGER NOT NULL, bytes INTEGER NOT NULL) STRICT;
  CREATE TABLE publications (id INTEGER PRIMARY KEY, time_ms INTEGER NOT NULL, body BLOB NOT NULL) STRICT;
  CREATE TABLE skipped (topic TEXT NOT NULL, after INTEGER NOT NULL, last INTEGER NOT NULL) STRICT;
  CREATE TABLE readers (number INTEGER PRIMARY KEY, source TEXT NOT NULL, topic TEXT NOT NULL,
    name TEXT NOT NULL, state TEXT NOT NULL, UNIQUE (source, topic, name)) STRICT;
  CREATE TABLE unfinished (id INTEGER PRIMARY KEY AUTOINCREMENT, reader INTEGER NOT NULL,
    is_dead INTEGER NOT NULL, attempts INTEGER NOT NULL, cursor INTEGER NOT NULL, time_ms INTEGER NOT NULL,
    sender TEXT NOT NULL, gap TEXT, body BLOB NOT NULL) STRICT;
  CREATE INDEX unfinished_by_reader ON unfinished (reader, is_dead)`

const pragmas = `PRAGMA synchronous = NORMAL; PRAGMA wal_autocheckpoint = 4000;
  PRAGMA journal_size_limit = 67108864; PRAGMA secure_delete = FAST`

/** What keeps changes in memory until the transaction ends. */
export interface Flushing {
  flush(): void
}

export class TopicDatabase {
  readonly sql: Database
  failure: Error | undefined
  readonly #commits: GroupCommit
  readonly #changed = new Set<Flushing>()

  /** `failed` is called once. Without a path, the database is in memory. Throws `TOPIC_STORE`. */
  constructor(path: string | undefined, failed: (error: Error) => void) {
    const fault = (cause: unknown) =>
      topicError('TOPIC_STORE', `the store of retained topics has failed: ${describeError(cause)}`)
    try {
      const format = { version: 1, schema }
      const options = { access: 'shared', format, pragmas, pageBytes: 8192 } as const
      this.sql = Database.open(path ?? ':memory:', options)
    } catch (cause) {
      throw fault(cause)
    }
    const parts = {
      database: this.sql.sqlite,
      path: path ?? '',
      isLogReused: true,
      flush: () => {
        for (const one of this.#changed) one.flush()
        this.#changed.clear()
      },
      committed: () => () => {},
      failed: (cause: unknown) => {
        const failure = fault(cause)
        this.failure = failure
        queueMicrotask(() => failed(failure))
        return failure
      },
    }
    const inMemory = { sync: async () => {}, close: () => {} }
    this.#commits = new GroupCommit(parts, path === undefined ? inMemory : undefined)
  }

  /** Runs a change in the open transaction. */
  write<Value>(change: () => Value): Value {
    return this.#commits.write(change)
  }

  /** Lets something write its changes at the end of the transaction. */
  touch(changed: Flushing): void {
    this.#commits.write(() => this.#changed.add(changed))
  }

  /** Resolves when all changes so far are durable. */
  settled(): Promise<void> {
    return this.#commits.settled()
  }

  async close(): Promise<void> {
    await this.#commits.close()
    this.sql[Symbol.dispose]()
  }
}
