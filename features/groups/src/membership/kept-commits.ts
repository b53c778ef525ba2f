// The commits that began the kept epochs, as they were sent. A commit travels from its author to
// each member separately, and the author may fail half way. Any member that has it passes it on.

import { concatBytes, hexDecode, hexEncode } from '@myelin/base'
import type { OwnFrame } from '../delivery/member-work.ts'
import type { Epoch, EpochId } from '../epochs/epoch.ts'
import type { Changes, GroupRecords } from '../storage/group-records.ts'

const prefix = 'commit/'

export class KeptCommits {
  readonly #records: GroupRecords
  /** By the epoch that they began: the epoch before (16) and the commit. */
  readonly #commits = new Map<EpochId, Uint8Array>()

  constructor(records: GroupRecords, loaded: ReadonlyMap<string, Uint8Array>) {
    this.#records = records
    for (const [name, bytes] of loaded)
      if (name.startsWith(prefix)) this.#commits.set(name.slice(prefix.length), bytes)
  }

  add(id: EpochId, made: { parent: EpochId; commit: Uint8Array }, changes: Changes): void {
    const record = concatBytes(hexDecode(made.parent) as Uint8Array, made.commit)
    this.#commits.set(id, record)
    this.#records.bytes(`${prefix}${id}`, record, changes)
  }

  /** The frames that lead from the epoch `since` to the last of `epochs`. */
  after(since: EpochId, epochs: readonly Epoch[]): OwnFrame[] {
    const frames = epochs.flatMap(({ id }): OwnFrame[] => {
      const bytes = this.#commits.get(id)
      if (bytes === undefined || bytes.length <= 16) return []
      return [{ kind: 'commit', epoch: hexEncode(bytes.subarray(0, 16)), body: bytes.subarray(16) }]
    })
    const first = frames.findIndex(({ epoch }) => epoch === since)
    return first < 0 ? [] : frames.slice(first)
  }

  /** Deletes the commits of all other epochs. */
  keepOnly(epochs: readonly Epoch[], changes: Changes): void {
    const kept = new Set(epochs.map(({ id }) => id))
    for (const id of this.#commits.keys()) {
      if (kept.has(id)) continue
      this.#commits.delete(id)
      this.#records.bytes(`${prefix}${id}`, undefined, changes)
    }
  }
}
