// One step of an import, at the agent.

import { base64urlDecode, emptyBytes } from '@myelin/base'
import type { VaultTransaction } from '../transaction.ts'
import type { Vault } from '../vault.ts'
import { decodeControlValue } from './control-value.ts'
import type { ControlImportedChange } from './protocol.ts'

const trialEnd = Symbol('the end of a trial')

/** Throws what storing the changes would throw, and stores none. */
export async function tryChanges(
  vault: Vault,
  changes: readonly ControlImportedChange[],
): Promise<void> {
  const trial = vault.transaction((transaction) => {
    for (const change of changes) make(change, transaction)
    throw trialEnd
  })
  await trial.catch((error) => (error === trialEnd ? undefined : Promise.reject(error)))
}

/** They are no transaction, because updates cannot share one with the value before them. */
export async function storeChanges(
  vault: Vault,
  changes: readonly ControlImportedChange[],
): Promise<void> {
  await Promise.all(changes.map(async (change) => await make(change, vault)))
}

function make(
  { kind, key, value }: ControlImportedChange,
  target: Pick<VaultTransaction | Vault, 'set' | 'delete' | 'append'>,
): unknown {
  if (kind === 'delete') return target.delete(key)
  if (kind === 'set') return target.set(key, decodeControlValue(value))
  return target.append(key, base64urlDecode(value) ?? emptyBytes)
}
