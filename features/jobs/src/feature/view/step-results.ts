// The results of the steps and children that a timeline shows. Each is read once, and only the start of it is kept.

import { mib } from '@myelin/base'
import type { JournalEntry } from '../../journal.ts'
import { decodeField } from '../../rpc/fields.ts'
import { childEndField, outcomeField } from '../../steps/entries.ts'
import { shownValue } from '../../values.ts'
import { reasonLengthMax, valueText } from './phrases.ts'

/** One look reads no further results after so many bytes, since they would hold up all other reads. */
const readBytesMax = mib

export class StepResults {
  readonly #read: (index: number) => Promise<readonly JournalEntry[]>
  /** By the indexes of their entries. One without a value has no text. */
  readonly #starts = new Map<number, string | undefined>()

  /** `read` gives a batch of the journal with its results. */
  constructor(read: (index: number) => Promise<readonly JournalEntry[]>) {
    this.#read = read
  }

  /** It may lack some of those that are asked for. A text is longer than `reasonLengthMax` if there is more. */
  async starts(indexes: readonly number[]): Promise<ReadonlyMap<number, string | undefined>> {
    let bytes = 0
    for (const index of indexes.toSorted((a, b) => a - b)) {
      if (this.#starts.has(index) || bytes > readBytesMax) continue
      for (const [at, entry] of (await this.#read(index)).entries()) {
        bytes += entry.data.length
        if (indexes.includes(index + at))
          this.#starts.set(index + at, textOf(entry, reasonLengthMax))
      }
    }
    return new Map(
      indexes.filter((at) => this.#starts.has(at)).map((at) => [at, this.#starts.get(at)]),
    )
  }

  async whole(index: number, lengthMax: number): Promise<string> {
    const [entry] = await this.#read(index)
    return (entry && textOf(entry, lengthMax)) ?? ''
  }
}

function textOf({ kind, data }: JournalEntry, lengthMax: number): string | undefined {
  const end =
    kind === 'child-end' ? decodeField(childEndField, data) : decodeField(outcomeField, data)
  const value = end && shownValue('step result', end.value)
  return (value ?? undefined) === undefined ? undefined : valueText(value, lengthMax)
}
