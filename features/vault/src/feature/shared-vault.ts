// The vault that an agent hands out. All its callers get the same one, and the agent keeps it equal
// with other copies, so a caller that is done with it must not close it.

import type { VaultParts } from '../opening.ts'
import { Vault } from '../vault.ts'

export class SharedVault extends Vault {
  /** The vault stays open until the agent closes or forgets it. */
  override async [Symbol.asyncDispose](): Promise<void> {
    await this.flush()
  }

  static load(vault: SharedVault, parts: VaultParts): void {
    vault.load(parts)
  }

  static async close(vault: Vault): Promise<void> {
    await Vault.prototype[Symbol.asyncDispose].call(vault)
  }
}
