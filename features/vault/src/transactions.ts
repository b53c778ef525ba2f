// The order of the changes of one program. A transaction reads all that the program has changed before,
// written yet or not. While it awaits something, other transactions wait, and so do single changes of
// the entries that it has read. So nothing is lost between its reading and its writing.

import { AsyncLocalStorage } from '#platform'
import type { Change } from './batches/content.ts'
import { type EntryChange, entryAfter } from './entry-value.ts'
import { VaultError } from './errors.ts'
import type { Writer, WriteTerms } from './replica/writer.ts'
import { beginDraft, requireFitting, type VaultTransaction } from './transaction.ts'

export interface TransactionsParts {
  readonly writer: Pick<Writer, 'write' | 'pending'>
  changesOf(key: string): readonly EntryChange[]
  /** The position of the last batch in the copy. */
  lastPosition?(): number
  /** Both throw if this agent cannot make the change. */
  requireKeys(): void
  requireRight(key: string): void
}

type Changing = (transaction: VaultTransaction) => unknown

/** The time in which the function of a transaction runs. */
interface Turn {
  /** With the last batch at the first read of each key. */
  readonly reads: Map<string, number>
  isOpen: boolean
}

interface Queued {
  /** The key of a single change. */
  readonly key?: string
  readonly start: () => void
}

/** The transactions, of all vaults, from whose functions the running code was called. */
const callers = new AsyncLocalStorage<readonly Turn[]>()

export class Transactions {
  readonly #parts: TransactionsParts
  #turn: Turn | undefined
  #queue: Queued[] = []
  #isResuming = false
  #isClosed = false

  constructor(parts: TransactionsParts) {
    this.#parts = parts
  }

  /** What an entry consists of for the running code. */
  read(key: string): readonly EntryChange[] {
    return this.isInside ? this.#readInTurn(key) : this.#parts.changesOf(key)
  }

  /** Writes the one change that `change` makes. */
  single(change: Changing, given: WriteTerms = {}): Promise<number> {
    const draft = this.#begin()
    change(draft.transaction)
    const changes = draft.end()
    const { key } = changes[0] as Change
    const terms = { ...given, upTo: this.#knownPosition(this.isInside ? changes : []) }
    if (!this.#turn?.reads.has(key) || this.isInside) return this.#write(changes, terms)
    return new Promise((resolve) => {
      this.#queue.push({ key, start: () => resolve(this.#writeLate(changes, terms)) })
    })
  }

  run(change: Changing, terms: WriteTerms = {}): Promise<number> {
    // One that is called from another would wait for itself.
    if (this.isInside) return this.#collect(change, terms, () => {})
    if (this.#turn === undefined) return this.#takeTurn(change, terms)
    // It belongs to the transactions of other vaults that have called it, not to the one before it.
    const outer = callers.getStore() ?? []
    return new Promise((resolve) => {
      this.#queue.push({ start: () => resolve(this.#takeTurn(change, terms, outer)) })
    })
  }

  /** What still waits fails. */
  close(): void {
    this.#isClosed = true
    this.#turn = undefined
    this.#resume()
  }

  /** Whether the running code was called from the function of the open transaction. */
  get isInside(): boolean {
    return this.#turn !== undefined && callers.getStore()?.includes(this.#turn) === true
  }

  #takeTurn(
    change: Changing,
    terms: WriteTerms,
    outer = callers.getStore() ?? [],
  ): Promise<number> {
    const turn: Turn = { reads: new Map(), isOpen: true }
    this.#turn = turn
    const inside: Changing = (transaction) =>
      callers.run([...outer.filter(({ isOpen }) => isOpen), turn], change, transaction)
    return this.#collect(inside, terms, () => {
      turn.isOpen = false
      this.#turn = undefined
      this.#resume()
    })
  }

  /** `ended` is called when the writer has the changes. Without a promise, that is within this call. */
  async #collect(change: Changing, given: WriteTerms, ended: () => void): Promise<number> {
    let written: Promise<number>
    try {
      const draft = this.#begin()
      let result: unknown
      try {
        result = change(draft.transaction)
        if (isThenable(result)) await result
      } finally {
        draft.end()
      }
      const changes = draft.end()
      const terms = { ...given, upTo: this.#knownPosition(changes) }
      written = isThenable(result) ? this.#writeLate(changes, terms) : this.#write(changes, terms)
    } finally {
      ended()
    }
    return await written
  }

  #resume(): void {
    if (this.#isResuming || this.#queue.length === 0) return
    this.#isResuming = true
    const waiting = this.#queue
    const left: Queued[] = []
    this.#queue = []
    for (const queued of waiting) {
      const { key, start } = queued
      const turn = this.#turn
      if (turn === undefined || (key !== undefined && !turn.reads.has(key))) start()
      else left.push(queued)
    }
    this.#queue = left.concat(this.#queue)
    this.#isResuming = false
    if (this.#turn === undefined) this.#resume()
  }

  #begin() {
    const { requireKeys, requireRight } = this.#parts
    this.#requireOpen()
    requireKeys()
    return beginDraft({ read: (key) => this.#readInTurn(key), requireRight })
  }

  /** The last batch that the program can have known when it made these changes. */
  #knownPosition(changes: readonly Change[]): number {
    let position = this.#parts.lastPosition?.() ?? 0
    const reads = this.#turn?.reads
    if (reads?.size)
      for (const { key } of changes) position = Math.min(position, reads.get(key) ?? position)
    return position
  }

  #readInTurn(key: string): readonly EntryChange[] {
    const { changesOf, writer } = this.#parts
    if (this.#turn?.reads.has(key) === false) this.#turn.reads.set(key, this.#knownPosition([]))
    return entryAfter(changesOf(key), writer.pending(key))
  }

  /** The permission may have ended in the meantime. */
  async #writeLate(changes: readonly Change[], terms: WriteTerms): Promise<number> {
    this.#requireOpen()
    for (const { key } of changes) this.#parts.requireRight(key)
    return await this.#write(changes, terms)
  }

  #write(changes: readonly Change[], terms: WriteTerms): Promise<number> {
    requireFitting(changes)
    return changes.length === 0 ? Promise.resolve(0) : this.#parts.writer.write(changes, terms)
  }

  #requireOpen(): void {
    if (this.#isClosed) throw new VaultError('VAULT_STORE', 'the vault is closed')
  }
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as PromiseLike<unknown> | undefined)?.then === 'function'
}
