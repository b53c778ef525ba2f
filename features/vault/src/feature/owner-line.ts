// What health reports say of a vault that has one owner.

import type { HealthLine } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { soleOwnerText } from './names.ts'

export interface OwnedVault {
  readonly id: string
  readonly name: string
  readonly owners: readonly AgentId[]
}

export function ownerLine({ id, name, owners }: OwnedVault): HealthLine[] {
  if (owners.length !== 1) return []
  const command = `myelin vault share ${id} AGENT --may own`
  const says = `the vault ${name} has one owner, ${owners[0]}; ${soleOwnerText}; it can add another with: ${command}`
  return [{ check: 'owners', state: 'ok', says }]
}
