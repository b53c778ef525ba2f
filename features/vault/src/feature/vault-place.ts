// Where an agent keeps its vaults: in a folder, or in the records of a page or an app.

import type { VaultCopy, VaultCopyParts } from './vault-copy.ts'
import type { VaultFile } from './vault-file.ts'
import type { VaultFailure } from './vault-names.ts'

export interface VaultPlace {
  /** False if there is certainly no vault, so that nothing has to be opened. */
  hasAny(): boolean
  /** The 32 bytes that encrypt the keys of the vaults. The caller wipes them. */
  openKey(): Promise<Uint8Array>
  copies(parts: VaultCopyParts): VaultCopies
}

/** Call the methods that return a promise one after the other. */
export interface VaultCopies {
  /** By id. */
  readonly copies: ReadonlyMap<string, VaultCopy>
  /** By id. */
  readonly failures: ReadonlyMap<string, VaultFailure>
  /** Opens the copies that are not open yet. */
  refresh(): Promise<void>
  /** Resolves when the new copy is stored. */
  add(file: VaultFile, holdsName: boolean): Promise<VaultCopy>
  /** Keeps other processes from creating a vault. */
  lock(): Disposable | undefined
  giveName(copy: VaultCopy): Promise<void>
  remove(id: string): Promise<void>
  close(): Promise<void>
}
