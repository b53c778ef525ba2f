// Calls about vaults, with the errors that `agent.vault` has in the agent's own process.

import type { ProgramDoor } from '@myelin/feature'
import { DoorClient } from '@myelin/feature/attached'
import { VaultError } from '../../errors.ts'
import type { VaultMethods } from '../protocol.ts'
import { vaultFault } from '../vault-names.ts'

export type VaultClient = DoorClient<VaultMethods>

export function vaultClient(door: ProgramDoor<VaultMethods>): VaultClient {
  return new DoorClient(door, {
    refusal: (message, why) =>
      why?.reason === 'invalid_parameter' && why.data?.name === 'vault'
        ? vaultFault(message)
        : new VaultError('VAULT_INPUT', message, { kind: 'usage' }),
    classOf: (code) => (code.startsWith('VAULT_') ? VaultError : undefined),
  })
}
