// The next record of a job. Its steps are those of a keeper, in a store that holds only this job.

import { type Clock, emptyBytes, type Random } from '@myelin/base'
import type { JobEntry } from '../keeper/job-entry.ts'
import { JobStates, type StateRows, type StatesParts } from '../keeper/job-states.ts'
import type { JobRecord, Kept } from './job-record.ts'
import { inlineBytesMax } from './limits.ts'
import { appendTo } from './stored-journal.ts'
import { batchKey, encodeBatch } from './stored-parts.ts'

export interface DraftParts extends Pick<StatesParts, 'signsResults'> {
  /** Its wall clock is that of the broker. */
  readonly clock: Clock
  readonly random: Random
}

export class JobDraft {
  readonly record: JobRecord
  readonly entry: JobEntry
  readonly states: JobStates<StateRows>
  /** What is to be stored with the record, and what is needless then. */
  readonly values: Map<string, Uint8Array> = new Map()
  readonly drops: string[] = []
  /** The store needs it to check a result. */
  input: Uint8Array = emptyBytes
  isChanged = false

  constructor(record: JobRecord, parts: DraftParts) {
    this.entry = { ...record.entry }
    this.record = { ...record, entry: this.entry }
    const changed = () => {
      this.isChanged = true
    }
    this.states = new JobStates({ ...parts, rows: this.#rows(parts.random), changed })
  }

  /** Values are fetched when they are needed, so the store reads none here. */
  #rows(random: Random): StateRows {
    const { record, entry, values } = this
    const nothing = () => {}
    const storedLength = entry.journal?.length ?? 0
    return {
      tallies: { isActive: () => true, hasRoomFor: () => true },
      running: () => [],
      due: () => [],
      lanes: () => new Set(),
      insert: nothing,
      update: nothing,
      delete: nothing,
      nextSeq: () => entry.seq,
      find: () => entry,
      values: {
        putInput: nothing,
        cutParts: nothing,
        parts: () => [],
        checkpoint: () => emptyBytes,
        input: () => this.input,
        result: () => ({ result: emptyBytes, proof: emptyBytes }),
        putCheckpoint: (_, value) => {
          if (record.checkpoint !== undefined && record.checkpoint.inline === undefined)
            this.drops.push(record.checkpoint.key)
          record.checkpoint = keep(values, `checkpoint-${entry.fence}-${entry.serial}`, value)
        },
        putResult: (_, result, proof) => {
          record.result = keep(values, `result-${entry.fence}`, result)
          record.proof = proof
        },
        putEntries: (_, __, entries) => {
          record.tail = appendTo(record.tail, entries, { values, random, storedLength })
        },
        putParts: (_, index, parts) => this.#putParts(index, parts),
      },
    }
  }

  #putParts(index: number, parts: readonly Uint8Array[]): void {
    const { record } = this
    const { fence } = this.entry
    const own = record.stretches.find((one) => one.fence === fence) ?? { fence, index, batches: 0 }
    const earlier = record.stretches.filter((one) => one.index < own.index)
    record.stretches = [...earlier, { ...own, batches: own.batches + 1 }]
    this.values.set(batchKey(fence, own.batches), encodeBatch({ index, parts }))
  }
}

/** Adds a value that is too large for the record to `values`. */
export function keep(values: Map<string, Uint8Array>, key: string, value: Uint8Array): Kept {
  if (value.length <= inlineBytesMax) return { key, inline: value }
  values.set(key, value)
  return { key, inline: undefined }
}
