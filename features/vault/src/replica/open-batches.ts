// The batches that were read last, decrypted.

import { RecentMap } from '@myelin/base'
import { decodeHead } from '../batches/batch.ts'
import {
  type ChangeMark,
  changeSalts,
  isPermits,
  isWithdrawal,
  openContent,
  readMarks,
} from '../batches/content.ts'
import type { DataKeys } from '../batches/data-keys.ts'
import { splitTallies, type Tally } from '../batches/tallies.ts'
import { openBatchesMax } from '../limits.ts'
import type { LogNumber, VaultStore } from '../ports.ts'

export interface OpenBatch {
  readonly log: LogNumber
  readonly stamp: number
  /** Whether the batch is there and well-formed, or has no changes. */
  readonly isSound: boolean
  readonly marks: readonly ChangeMark[]
  /** Undefined if this agent cannot read it. */
  readonly plain: Uint8Array | undefined
  readonly salts: Uint8Array
  readonly tallyAt?: (at: number) => Tally | undefined
}

const noBytes = new Uint8Array(0)

export class OpenBatches {
  readonly #store: VaultStore
  readonly #keys: DataKeys
  #open = new RecentMap<number, OpenBatch>(openBatchesMax)

  constructor(store: VaultStore, keys: DataKeys) {
    this.#store = store
    this.#keys = keys
  }

  at(place: number): OpenBatch {
    const opened = this.#open.take(place, () => this.#openBatch(place))
    // A batch may still come to this place.
    if (!opened.isSound) this.#open.delete(place)
    return opened
  }

  forget(): void {
    this.#open = new RecentMap(openBatchesMax)
  }

  #openBatch(place: number): OpenBatch {
    const empty = { log: 0, stamp: 0, isSound: false, marks: [], plain: undefined, salts: noBytes }
    const batch = this.#store.batch(place)
    if (batch === undefined) return empty
    const { head, content, log } = batch
    const [decoded, marked] = [decodeHead(head), readMarks(content)]
    if (!decoded.ok || !marked.ok)
      return { ...empty, isSound: isPermits(content) || isWithdrawal(content) }
    const { marks } = marked.value
    const { epoch, salt, stamp } = decoded.value
    const closed = { ...empty, log, stamp, isSound: true, marks }
    const batchKey = this.#keys.isEmpty ? undefined : this.#keys.batchKey(epoch, salt)
    if (batchKey === undefined) return closed
    const plain = openContent(marked.value, batchKey)
    return {
      ...closed,
      ...splitTallies(marks, plain),
      plain,
      salts: changeSalts(batchKey, marks.length),
    }
  }
}
