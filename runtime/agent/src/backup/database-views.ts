// Views of several databases as they all were at one moment, while another process writes them.
// An item that moves from one to another is therefore in at least one view, as after a crash.
// A view is a read transaction, for which the writers of a write-ahead log never wait.

import { open } from 'node:fs/promises'
import { backup, DatabaseSync } from 'node:sqlite'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { connectForReading, faultKindOf } from '@myelin/storage'

const busyMs = 3000
/** A try takes microseconds, and fails only if a commit falls into them. */
const triesMax = 200
const pagesAtOnce = 1024

export class DatabaseView implements Disposable {
  readonly #database: DatabaseSync
  /** Without a write-ahead log, a reader holds up the writer, so the view lasts only for the copy. */
  readonly hasLog: boolean

  /** Throws if the file is missing, locked or no database. */
  constructor(path: string) {
    this.#database = connect(path)
    this.hasLog = this.#database.prepare('PRAGMA journal_mode').get()?.journal_mode === 'wal'
  }

  /** Differs after each commit of another connection. */
  version(): unknown {
    return this.#database.prepare('PRAGMA data_version').get()?.data_version
  }

  /** Fixes what the view shows, and returns its version. */
  hold(): unknown {
    if (!this.#database.isTransaction) this.#database.exec('BEGIN')
    return this.version()
  }

  release(): void {
    if (this.#database.isTransaction) this.#database.exec('ROLLBACK')
  }

  /** Ends the view. */
  async copyTo(path: string): Promise<void> {
    this.hold()
    await copySyncing(this.#database, path)
    this.release()
    if (!this.hasLog) return
    try {
      // The log has grown meanwhile. Otherwise the agent would write it back in its event loop.
      this.#database.exec('PRAGMA wal_checkpoint(PASSIVE)')
    } catch {
      // The copy does not depend on it, and the home may be read-only or full.
    }
  }

  [Symbol.dispose](): void {
    if (this.#database.isOpen) this.#database.close()
  }
}

/**
 * Holds the views at one moment: if no version differs between two rounds, all had it between them.
 * If the writers never pause, the last round counts, so pass first the stores that items come from.
 */
export async function holdTogether(views: readonly DatabaseView[]): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    const before = views.map((view) => view.version())
    const held = views.map((view) => view.hold())
    if (tries === triesMax || held.every((version, at) => version === before[at])) return
    for (const view of views) view.release()
    await nextTurn()
  }
}

function connect(path: string): DatabaseSync {
  const url = pathToFileURL(path)
  // A file that has just been deleted must not be created again.
  url.searchParams.set('mode', 'rw')
  try {
    using undo = new DisposableStack()
    const database = undo.use(new DatabaseSync(url, { timeout: busyMs }))
    database.exec('PRAGMA user_version')
    undo.move()
    return database
  } catch (cause) {
    if (faultKindOf(cause) === 'in-use')
      throw new Error('a process lets no other read it; stop that process first', { cause })
    // SQLite writes beside a database even to read it, and the disk may be full or read-only.
    return connectForReading(path)
  }
}

/** SQLite would sync all at the end, and a sync of the agent on the same disk would wait behind that. */
async function copySyncing(database: DatabaseSync, path: string): Promise<void> {
  await using file = await open(path, 'w', 0o600)
  let syncing: Promise<void> | undefined
  const progress = () => {
    // After a failure it stays rejected, and so fails the copy.
    syncing ??= file.datasync().then(() => {
      syncing = undefined
    })
    syncing.catch(() => {})
  }
  await backup(database, path, { rate: pagesAtOnce, progress })
  await syncing
}
