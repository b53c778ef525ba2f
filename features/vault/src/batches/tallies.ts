// What a batch says about its sums beyond their totals, so that a copy can tell which part of a sum was
// added after a reset that its writer did not know.
//
// tallies = count × [amount(f64) · since(u53) · seq(u53) · id(16)], one for each `add`, in their order
//
// The sums are the last changes of a batch, and the tallies follow them as one more `add` with the name
// of the last. Of two changes with one name and slot only the first is merged, so version 0.1 takes
// such a batch and counts its totals.

import { ByteReader, ByteWriter } from '@myelin/base'
import { VaultError } from '../errors.ts'
import { batchChangesMax } from '../limits.ts'
import { shortIdBytes } from './batch.ts'
import { type Change, type ChangeMark, sealChanges, talliesAt } from './content.ts'
import { encodeSum } from './value-codec.ts'

const tallyBytes = 24 + shortIdBytes
/** No entry has this key. Version 0.1 shows no change whose key does not fit its name. */
const hiddenKey = '\ud800'

export interface Tally {
  /** What this batch adds. */
  readonly amount: number
  /** The stamp of the oldest amount in the sum. 0 if the sum begins with this batch. */
  readonly since: number
  /** The batch of the same log that has the sum before this one; 0 and zeros if there is none. */
  readonly seq: number
  readonly id: Uint8Array
}

export interface TalliedSum extends Tally {
  readonly key: string
  readonly sum: number
}

export interface Sealing {
  readonly nameOf: (key: string) => Uint8Array
  readonly batchKey: Uint8Array
  /** Whether the writer may change only some keys. Version 0.1 blames it for a hidden change then. */
  readonly isLimited: boolean
}

/** Leaves the tallies out if they do not fit. Returns undefined if the rest does not fit either. */
export function sealTallied(
  changes: readonly Change[],
  sums: readonly TalliedSum[],
  { nameOf, batchKey, isLimited }: Sealing,
): Uint8Array | undefined {
  const all = [...changes]
  const writer = new ByteWriter(sums.length * tallyBytes + 1)
  for (const { key, sum, amount, since, seq, id } of sums) {
    if (!Number.isFinite(sum))
      throw new VaultError('VAULT_INPUT', `the sum of "${key.slice(0, 80)}" is no finite number`)
    all.push({ kind: 'add', key, value: encodeSum(sum) })
    writer.f64(amount).u53(since).u53(seq).put(id.subarray(0, shortIdBytes))
  }
  const last = sums.at(-1)?.key
  if (last === undefined || all.length >= batchChangesMax) return sealChanges(all, nameOf, batchKey)
  const tallies: Change = { kind: 'add', key: isLimited ? last : hiddenKey, value: writer.finish() }
  const nameOrLast = (key: string) => nameOf(key === hiddenKey ? last : key)
  return sealChanges([...all, tallies], nameOrLast, batchKey) ?? sealChanges(all, nameOf, batchKey)
}

/** Takes the tallies from the marks of a batch. `plain` is its decrypted content. */
export function splitTallies(
  marks: readonly ChangeMark[],
  plain: Uint8Array | undefined,
): { readonly marks: readonly ChangeMark[]; readonly tallyAt?: (at: number) => Tally | undefined } {
  const last = marks[talliesAt(marks)]
  if (last === undefined) return { marks }
  const changes = marks.slice(0, -1)
  const tallyAt = (at: number) => {
    const from = last.to - (changes.length - at) * tallyBytes
    if (plain === undefined || from < last.from) return undefined
    const reader = new ByteReader(plain.subarray(from, from + tallyBytes))
    const [amount, since, seq] = [reader.f64(), reader.u53(), reader.u53()]
    const id = reader.take(shortIdBytes)
    return reader.isComplete && Number.isFinite(amount) ? { amount, since, seq, id } : undefined
  }
  return { marks: changes, tallyAt }
}
