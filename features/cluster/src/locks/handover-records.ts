// Reads and changes the handover records in the store of a cluster, where they are hidden values.

import { KeyedMutex } from '@myelin/base'
import type { StateCopy } from '@myelin/feature'
import { clusterFault } from '../call-errors.ts'
import type { ClusterStore } from '../cluster-store.ts'
import { handoverPrefix } from '../handover-keys.ts'
import { handoverWritesMax } from '../limits.ts'
import { decodeRecord, encodeRecord, type HandoverRecord } from './handover-record.ts'

type Change = (record: HandoverRecord) => HandoverRecord

export class HandoverRecords {
  readonly #store: () => Promise<ClusterStore>
  readonly #writeMutex = new KeyedMutex<string>()
  /** The changes that wait for the write in progress, and share the next one. */
  readonly #next = new Map<string, { readonly changes: Change[]; readonly done: Promise<void> }>()

  constructor(store: () => Promise<ClusterStore>) {
    this.#store = store
  }

  /** A member that has got a lock has applied all that came before, so its own copy can answer. */
  async read(id: string): Promise<HandoverRecord> {
    return decodeRecord((await (await this.#store()).get(`${handoverPrefix}${id}`, true))?.value)
  }

  change(copy: StateCopy, change: Change): Promise<void> {
    const next = this.#next.get(copy.id) ?? this.#schedule(copy)
    next.changes.push(change)
    return next.done
  }

  #schedule(copy: StateCopy) {
    const { id } = copy
    const changes: Change[] = []
    const done = this.#writeMutex.run(id, async () => {
      const store = await this.#store().finally(() => this.#next.delete(id))
      await write(store, copy, changes)
    })
    this.#next.set(id, { changes, done })
    return { changes, done }
  }
}

async function write(
  store: ClusterStore,
  copy: StateCopy,
  changes: readonly Change[],
): Promise<void> {
  const key = `${handoverPrefix}${copy.id}`
  for (let count = 0; count < handoverWritesMax; count += 1) {
    // After a refusal, too, the own copy has the write that was in the way.
    const { value: bytes, revision = 0 } = (await store.get(key, true)) ?? {}
    const value = encodeRecord(changes.reduce((all, change) => change(all), decodeRecord(bytes)))
    // A version that a crash could undo would be missing for ever.
    await copy.settled()
    if ((await store.do({ op: 'put', key, value, if: revision })).isDone) return
  }
  throw clusterFault('other agents change the same record all the time')
}
