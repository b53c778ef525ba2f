// The batches that were read last, decrypted.

import { RecentMap } from '@myelin/base'
import { decodeHead } from '../batches/batch.ts'
import {
  type ChangeMark,
  changeSalts,
  hasValue,
  isPermits,
  isWithdrawal,
  openContent,
  readMarks,
} from '../batches/content.ts'
import type { DataKeys } from '../batches/data-keys.ts'
import { splitTallies, type Tally } from '../batches/tallies.ts'
import { openBatchesMax } from '../limits.ts'
import type { LogNumber, StoredBatch, VaultStore } from '../ports.ts'

export interface OpenBatch {
  readonly log: LogNumber
  readonly stamp: number
  /** Whether the batch is there and well-formed, or has no changes. */
  readonly isSound: boolean
  readonly marks: readonly ChangeMark[]
  /** Undefined if this agent cannot read it. */
  readonly plain: Uint8Array | undefined
  readonly salts: Uint8Array
  /** Whether the key and the value of a change were not deleted. */
  has(at: number): boolean
  readonly tallyAt?: (at: number) => Tally | undefined
}

const noBatch: OpenBatch = {
  log: 0,
  stamp: 0,
  isSound: false,
  marks: [],
  plain: undefined,
  salts: new Uint8Array(0),
  has: () => false,
}

export class OpenBatches {
  readonly #store: VaultStore
  readonly #keys: DataKeys
  #open = new RecentMap<number, OpenBatch>(openBatchesMax)

  constructor(store: VaultStore, keys: DataKeys) {
    this.#store = store
    this.#keys = keys
  }

  at(place: number): OpenBatch {
    const opened = this.#open.take(place, () => openBatch(this.#store.batch(place), this.#keys))
    // A batch may still come to this place.
    if (!opened.isSound) this.#open.delete(place)
    return opened
  }

  forget(): void {
    this.#open = new RecentMap(openBatchesMax)
  }
}

export function openBatch(
  batch: Pick<StoredBatch, 'head' | 'content' | 'log'> | undefined,
  keys: DataKeys,
): OpenBatch {
  if (batch === undefined) return noBatch
  const { head, content, log } = batch
  const [decoded, marked] = [decodeHead(head), readMarks(content)]
  if (!decoded.ok || !marked.ok)
    return { ...noBatch, isSound: isPermits(content) || isWithdrawal(content) }
  const { marks } = marked.value
  const { epoch, salt, stamp } = decoded.value
  const has = (at: number) => hasValue(marked.value, at)
  const closed = { ...noBatch, log, stamp, isSound: true, marks, has }
  const batchKeys = keys.isEmpty ? [] : keys.batchKeys(epoch, salt)
  for (const batchKey of batchKeys) {
    const plain = openContent(marked.value, batchKey)
    if (plain === undefined) continue
    const { marks: changes, tallyAt } = splitTallies(marks, plain)
    const salts = changeSalts(batchKey, marks.length)
    const tallyLeft = (at: number) => (has(at) && has(changes.length) ? tallyAt?.(at) : undefined)
    return { ...closed, marks: changes, tallyAt: tallyLeft, plain, salts }
  }
  return batchKeys.length === 0 ? closed : { ...closed, ...splitTallies(marks, undefined) }
}
