// The newest data key with which a batch of this copy is sealed. A reader that lacks it does not see
// all entries, although it has all batches.

import { ByteReader, ByteWriter } from '@myelin/base'
import type { DataKeys } from '../batches/data-keys.ts'
import type { VaultStore } from '../ports.ts'
import type { Permissions } from '../rights/permissions.ts'

export interface NeededKeyParts {
  readonly store: VaultStore
  readonly keys: DataKeys
  readonly permissions: Permissions
}

const recordName = 'needed-key'

export class NeededKey {
  readonly #parts: NeededKeyParts
  #epoch: number

  constructor(parts: NeededKeyParts) {
    this.#parts = parts
    const record = parts.store.record(recordName)
    this.#epoch = record === undefined ? 0 : new ByteReader(record).u32()
  }

  get isMissing(): boolean {
    return this.#epoch > this.#parts.keys.completeEpoch
  }

  /** Whether a key has yet to arrive. A writer can also name one that the founder has not made. */
  isAwaited(epoch: number): boolean {
    const { keys, permissions } = this.#parts
    return keys.isEmpty || (epoch > keys.completeEpoch && epoch <= permissions.keyCount)
  }

  /** Call this within the change of the store that takes a batch. */
  note(epoch: number): void {
    const { store, keys, permissions } = this.#parts
    if (epoch <= Math.max(this.#epoch, keys.completeEpoch)) return
    // A writer can put any number there, but only the founder makes keys.
    if (epoch > permissions.keyCount) return
    this.#epoch = epoch
    store.keepRecord(recordName, new ByteWriter(4).u32(epoch).finish())
  }
}
