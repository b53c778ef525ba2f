// The store of a training with standby coordinators, for one term of its leader. The cluster decides what the value of
// each shared key is, and the coordinator's own store has a copy of it.
//
// A leader that was cut off may not know yet that it has been replaced. It stores a value only if no other has stored
// one since its last. So no finished round is replaced by an older one, and no leader spends what another has spent.

import { emptyBytes, type Store, utf8Encode } from '@myelin/base'
import { LearningError } from '../errors.ts'
import { clusterValueBytesMax } from '../limits.ts'
import { accountPattern } from '../privacy/account-file.ts'
import { copyAccount } from '../privacy/restored-account.ts'
import {
  pruneReplicas,
  type ReplicaParts,
  Replication,
  replicaIn,
  replicaName,
} from './replicas.ts'
import { whenDecided } from './training-cluster.ts'

export class ReplicatedStore implements Store, Disposable {
  readonly #parts: ReplicaParts
  readonly #fence: number
  /** The revision of each shared key, which is 0 if it has no value. */
  readonly #revisions = new Map<string, number>()
  readonly #replications = new Map<string, Replication>()
  readonly #replaced = new AbortController()

  /** `fence` is that of the leader's lock. A coordinator that only reads has none. */
  constructor(parts: ReplicaParts, fence = 0) {
    this.#parts = parts
    this.#fence = fence
  }

  /** Aborts when another coordinator turns out to have taken over. */
  get replaced(): AbortSignal {
    return this.#replaced.signal
  }

  /** Copies the values of these keys. Resolves to false if this coordinator lacks the file of one. */
  async load(keys: readonly string[]): Promise<boolean> {
    const { cluster, store } = this.#parts
    const read = (key: string) => whenDecided(this.#parts, () => cluster.get(key))
    for (const [at, found] of (await Promise.all(keys.map(read))).entries()) {
      const key = keys[at]!
      this.#revisions.set(key, found?.revision ?? 0)
      if (found === undefined) continue
      const name = replicaIn(found.value)
      const value = name === undefined ? found.value : await store.get(name)
      if (value === undefined) return false
      await (accountPattern.test(key) ? copyAccount(store, key, value) : store.put(key, value))
      if (name !== undefined && this.#fence > 0) this.#replicate(key, name, value)
    }
    return true
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    return this.#revisions.get(key) === 0 ? undefined : await this.#parts.store.get(key)
  }

  async put(key: string, value: Uint8Array): Promise<void> {
    const { cluster, store } = this.#parts
    const base = this.#revisions.get(key)
    if (base === undefined) return await store.put(key, value)
    const isLarge = value.length > clusterValueBytesMax
    const name = replicaName(key, base, this.#fence)
    if (isLarge) {
      await store.put(name, value)
      await this.#replicate(key, name, value).majority
    }
    const entry = isLarge ? utf8Encode(name) : value
    const put = await whenDecided(this.#parts, () => cluster.put(key, entry, { if: base }))
    if (!put.isDone) {
      const message = 'another coordinator has taken over'
      this.#replaced.abort(new LearningError('LEARNING_SWARM_FAILED', message))
      throw this.replaced.reason
    }
    this.#revisions.set(key, put.revision)
    await store.put(key, value)
    if (isLarge) await pruneReplicas(store, key, { revision: put.revision, value: entry })
  }

  async delete(key: string): Promise<void> {
    const { cluster, store } = this.#parts
    if (this.#revisions.get(key)) {
      await whenDecided(this.#parts, () => cluster.delete(key))
      this.#revisions.set(key, 0)
      await pruneReplicas(store, key, { revision: Number.POSITIVE_INFINITY, value: emptyBytes })
    }
    await store.delete(key)
  }

  async list(prefix: string): Promise<string[]> {
    const keys = await this.#parts.store.list(prefix)
    return keys.filter((key) => this.#revisions.get(key) !== 0)
  }

  /** Resolves when each coordinator that can be reached has the latest files. */
  async settled(): Promise<void> {
    await Promise.all(this.#replications.values().map((one) => one.settled()))
  }

  [Symbol.dispose](): void {
    for (const replication of this.#replications.values()) replication[Symbol.dispose]()
  }

  #replicate(key: string, name: string, file: Uint8Array): Replication {
    this.#replications.get(key)?.[Symbol.dispose]()
    const replication = new Replication(this.#parts, name, file)
    this.#replications.set(key, replication)
    return replication
  }
}
