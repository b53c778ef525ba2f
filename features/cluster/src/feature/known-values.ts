// A store that others run may come back empty, or from a backup. Its answers would then say that
// confirmed values never were, and give out old fences again. So the name of the data is read
// before the first call after any trouble, and after each answer that an empty store could give.

import { type Logger, utf8Decode } from '@myelin/base'
import {
  ConsensusError,
  type GuardedWrite,
  type KeyChange,
  type KeyValue,
  type KeyValues,
} from '@myelin/consensus'
import type { HealthLine } from '@myelin/feature'

/** Holds a random name of the data, by which an agent knows it at another address. */
export const idKey = 'cluster/id'

const lossMend =
  'restore the data there; to go on without it, run "myelin cluster leave --force" and start the cluster again on each agent'

export async function idOf(values: KeyValues): Promise<string | undefined> {
  const found = await values.get(idKey)
  return found && utf8Decode(found.value)
}

export class KnownValues implements KeyValues {
  /** The name that the data must have. Without one, the first that is read counts. */
  id: string | undefined
  readonly #values: KeyValues
  readonly #logger: Logger
  /** The highest revision of a change that this agent has seen. */
  #revision = 0
  #isInDoubt = true
  #isLost = false
  #setback: string | undefined

  constructor(values: KeyValues, id: string | undefined, logger: Logger) {
    this.id = id
    this.#values = values
    this.#logger = logger
  }

  get place(): string {
    return this.#values.place
  }

  get warning(): KeyValues['warning'] {
    return this.#values.warning
  }

  get health(): readonly HealthLine[] {
    if (this.#isLost) return [{ check: 'data', state: 'fault', says: this.#loss, mend: lossMend }]
    if (this.#setback === undefined) return []
    const mend = 'write the newer values again, reset what checks fences, and restart this agent'
    return [{ check: 'data', state: 'warning', says: this.#setback, mend }]
  }

  async get(key: string): Promise<KeyValue | undefined> {
    const found = await this.#ask(() => this.#values.get(key))
    // A lock that is missing is written next, and that is checked.
    if (found === undefined && !key.startsWith('locks/')) await this.#check()
    return found
  }

  put(key: string, value: Uint8Array, expected?: number): Promise<number | undefined> {
    // The caller may change its bytes while the check runs.
    const bytes = this.#isInDoubt ? new Uint8Array(value) : value
    return this.#write(() => this.#values.put(key, bytes, expected))
  }

  delete(key: string, expected?: number): Promise<number | undefined> {
    return this.#write(() => this.#values.delete(key, expected))
  }

  writeGuarded(write: GuardedWrite): Promise<number | undefined> {
    return this.#write(async () => await this.#values.writeGuarded?.(write))
  }

  async list(prefix: string, options?: { readonly withValues?: boolean }) {
    const known = this.#revision
    const list = await this.#ask(() => this.#values.list(prefix, options))
    if (list.revision < known) await this.#check()
    this.#revision = Math.max(this.#revision, list.revision)
    return list
  }

  async *changes(after: number, signal: AbortSignal): AsyncIterable<KeyChange> {
    try {
      for await (const change of this.#values.changes(after, signal)) {
        this.#revision = Math.max(this.#revision, change.revision)
        this.#isInDoubt ||= change.key === idKey
        yield change
      }
    } catch (error) {
      this.#isInDoubt = true
      throw error
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#values[Symbol.asyncDispose]()
  }

  get #loss(): string {
    return `${this.place} has lost the data of this cluster`
  }

  async #write(write: () => Promise<number | undefined>): Promise<number | undefined> {
    const known = this.#revision
    const revision = await this.#ask(write)
    if (revision === undefined) return undefined
    if (revision <= known) await this.#check()
    if (revision < known && this.#revision >= known) this.#wentBack(known, revision)
    this.#revision = Math.max(this.#revision, revision)
    return revision
  }

  /** An operator has restored a backup, so the cluster goes on. */
  #wentBack(known: number, revision: number): void {
    this.#revision = revision
    this.#setback = `${this.place} has gone back from revision ${known} to ${revision}, so it has lost confirmed changes, and fences of locks repeat`
    this.#logger.log('error', 'cluster-store-went-back', { reason: this.#setback })
  }

  async #ask<Answer>(ask: () => Promise<Answer>): Promise<Answer> {
    try {
      if (this.#isInDoubt) await this.#check()
      return await ask()
    } catch (error) {
      this.#isInDoubt = true
      throw error
    }
  }

  async #check(): Promise<void> {
    const found = await idOf(this.#values)
    this.id ??= found
    const wasLost = this.#isLost
    this.#isLost = found !== this.id
    this.#isInDoubt = this.#isLost
    if (!this.#isLost) return
    if (!wasLost) this.#logger.log('error', 'cluster-store-lost', { reason: this.#loss })
    throw new ConsensusError('CONSENSUS_REFUSED', `${this.#loss}; ${lossMend}`, { kind: 'usage' })
  }
}
