// The changes that wait for the register. Those that wait together share one transaction, and a change
// that throws is undone alone.

import { isError } from '@myelin/base'
import type { Database } from '@myelin/storage'
import { AuthorityError } from '../errors.ts'
import { writesPendingMax } from '../limits.ts'

/** Commits the transactions of a replica in the cluster of the authority's members. */
export interface Replication {
  readonly id: string
  /** Counts what this object has written to the replica. */
  readonly commits: number
  /** Reads all that was committed before the call. With `isLocal`, the member answers alone, and may lag. */
  catchUp(options?: { readonly isLocal?: boolean }): Promise<void>
  /** Runs `work` until the cluster has accepted its changes. */
  transaction<Value>(work: () => Value): Promise<Value>
}

interface Change {
  readonly isLocal: boolean
  run(): unknown
  resolve(value: unknown): void
  reject(error: unknown): void
}

type Action = () => void

export class WriteQueue implements Disposable {
  replication: Replication | undefined
  readonly #database: Database
  #pending: Change[] = []
  /** Those that wait for the transaction before them to end in the cluster. */
  #replicating: Change[] = []
  #isReplicating = false
  #actions: Action[] = []
  #commits = 0

  constructor(database: Database) {
    this.#database = database
  }

  get commits(): number {
    return this.#commits + (this.replication?.commits ?? 0)
  }

  get isReplicated(): boolean {
    return this.#database.rows("SELECT 1 FROM sqlite_schema WHERE name = 'replica'").length > 0
  }

  add<Value>(run: () => Value, { isLocal = false } = {}): Promise<Value> {
    const { promise, resolve, reject } = Promise.withResolvers<Value>()
    if (this.#pending.length + this.#replicating.length >= writesPendingMax) {
      const message = `${writesPendingMax} changes are waiting for the disk; try again later`
      reject(new AuthorityError('AUTHORITY_BUSY', message, { kind: 'recoverable' }))
      return promise
    }
    if (this.#pending.length === 0) setImmediate(() => this.#flush())
    this.#pending.push({ isLocal, run, resolve: resolve as (value: unknown) => void, reject })
    return promise
  }

  afterCommit(action: Action): void {
    this.#actions.push(action)
  }

  [Symbol.dispose](): void {
    this.#flush()
  }

  #flush(): void {
    const batch = this.#pending
    this.#pending = []
    if (batch.length === 0) return
    let actions: Action[] = []
    try {
      const { isReplicated } = this
      const local = batch.filter(({ isLocal }) => isLocal || !isReplicated)
      if (local.length > 0) actions = this.#database.transaction(() => this.#attemptAll(local))
      this.#commits += 1
      if (isReplicated) void this.#replicate(batch.filter(({ isLocal }) => !isLocal))
    } catch (cause) {
      rejectAll(batch, cause)
    }
    for (const action of actions) action()
  }

  async #replicate(changes: readonly Change[]): Promise<void> {
    this.#replicating.push(...changes)
    if (this.#isReplicating) return
    this.#isReplicating = true
    while (this.#replicating.length > 0) {
      const batch = this.#replicating
      this.#replicating = []
      try {
        if (this.replication === undefined) throw withoutMembers()
        const actions = await this.replication.transaction(() => this.#attemptAll(batch))
        for (const action of actions) action()
      } catch (cause) {
        rejectAll(batch, cause)
      }
    }
    this.#isReplicating = false
  }

  /** Returns what is to be done after the commit. */
  #attemptAll(batch: readonly Change[]): Action[] {
    return batch.flatMap((change) => this.#attempt(change))
  }

  #attempt({ run, resolve, reject }: Change): Action[] {
    const { sqlite } = this.#database
    this.#actions = []
    sqlite.exec('SAVEPOINT change')
    try {
      const value = run()
      sqlite.exec('RELEASE change')
      return [() => resolve(value), ...this.#actions]
    } catch (error) {
      sqlite.exec('ROLLBACK TO change; RELEASE change')
      return [() => reject(error)]
    }
  }
}

export function storeError(what: string, cause: unknown): AuthorityError {
  const reason = isError(cause) ? ` (${cause.message})` : ''
  const message = `${what}${reason}; check the disk and the permissions`
  return new AuthorityError('AUTHORITY_STORE', message, { kind: 'recoverable', cause })
}

function rejectAll(batch: readonly Change[], cause: unknown): void {
  const isOwn = cause instanceof AuthorityError
  const error = isOwn ? cause : storeError('cannot write the register', cause)
  for (const { reject } of batch) reject(error)
}

function withoutMembers(): AuthorityError {
  const message = 'this register is replicated; change it with the "myelin ca" commands at a member'
  return new AuthorityError('AUTHORITY_STORE', message, { kind: 'usage' })
}
