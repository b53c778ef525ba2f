// The data keys with which batches of this copy are sealed, and which it lacks. A reader without them does
// not see all entries, although it has all batches.
//
// With one owner, the keys form a row, and a copy lacks those behind its newest. Several owners can make two
// keys with one number, and the key of a lost owner may never come.

import { ByteReader, ByteWriter } from '@myelin/base'
import type { DataKeys } from '../batches/data-keys.ts'
import type { VaultStore } from '../ports.ts'
import type { Permissions } from '../rights/permissions.ts'
import type { SignedPermit } from '../rights/permits.ts'

export interface NeededKeyParts {
  readonly store: VaultStore
  readonly keys: DataKeys
  readonly permissions: Permissions
}

const recordName = 'needed-key'

export class NeededKey {
  readonly #parts: NeededKeyParts
  /** The numbers of the keys of batches that could not be opened. */
  #epochs: readonly number[] = []

  constructor(parts: NeededKeyParts) {
    this.#parts = parts
    const reader = new ByteReader(parts.store.record(recordName) ?? new Uint8Array(0))
    while (reader.isValid && !reader.isComplete) this.#epochs = [...this.#epochs, reader.u32()]
  }

  get isMissing(): boolean {
    return this.#epochs.some((epoch) => this.isComing(epoch))
  }

  /** Members send this copy the keys behind this number. */
  get completeEpoch(): number {
    const lacked = this.#epochs.filter((epoch) => this.#absent(epoch).length > 0)
    return Math.min(this.#parts.keys.epoch, ...lacked.map((epoch) => epoch - 1))
  }

  /** Whether a key has yet to arrive. A writer can also name one that no owner has made. */
  isAwaited(epoch: number): boolean {
    return this.#parts.keys.isEmpty || this.isComing(epoch)
  }

  /** The same for a copy that has the first key. What a former owner has named is not waited for. */
  isComing(epoch: number): boolean {
    const { keys, permissions } = this.#parts
    if (epoch > keys.epoch) return epoch <= permissions.keyCount
    const isOfOwner = (permit: SignedPermit) =>
      permissions.isOwner(permit.by) && permissions.of(permit.agent).includes(permit)
    return this.#absent(epoch).some(isOfOwner)
  }

  /** Whether a batch waits for its key. `opens` tries the keys that are here. */
  lacksKeyOf(epoch: number, opens: () => boolean): boolean {
    return !this.#parts.keys.opens(epoch) || (this.#absent(epoch).length > 0 && !opens())
  }

  /** Call this for a batch that waits for its key, within the change of the store that takes it. */
  note(epoch: number): void {
    const { store, keys, permissions } = this.#parts
    if (this.#epochs.includes(epoch)) return
    // A writer can put any number there, but only owners make keys.
    const isNamed = (one: number) =>
      (one > keys.epoch && one <= permissions.keyCount) || this.#absent(one).length > 0
    if (!isNamed(epoch)) return
    this.#epochs = [...this.#epochs.filter(isNamed), epoch]
    const writer = new ByteWriter(4 * this.#epochs.length)
    for (const one of this.#epochs) writer.u32(one)
    store.keepRecord(recordName, writer.finish())
  }

  /** The permits that name a key with this number which is not here. */
  #absent(epoch: number): readonly SignedPermit[] {
    const { keys, permissions } = this.#parts
    if (!permissions.hasCoOwners) return []
    const isAbsent = ({ keys: [mark] = [] }: SignedPermit) => mark && !keys.hasMarked(epoch, mark)
    return permissions.makingKey(epoch).filter(isAbsent)
  }
}
