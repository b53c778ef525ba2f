// The file with the publications that an agent retains, and with the cursors of its readers. Changes
// of one turn share a transaction. After a failed write it accepts nothing, and has to be opened again.

import { describeError } from '@myelin/base'
import { Database, GroupCommit, openRepairing } from '@myelin/storage'
import { topicError } from './errors.ts'
import { topicFormat } from './topic-format.ts'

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
      topicError(
        'TOPIC_STORE',
        `the store of retained topics has failed: ${describeError(cause)}`,
        cause,
      )
    try {
      const options = { access: 'shared', format: topicFormat, pragmas, pageBytes: 8192 } as const
      this.sql = openRepairing(() => Database.open(path ?? ':memory:', options))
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
    this.sql.onDamage = (error) => this.#commits.fail(error)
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
