// The changes of entries as commands show them: in JSON, and as the rows of a table.

import { printable, storedLine } from '@myelin/command'
import type { ControlVaultChange } from '../protocol.ts'
import { showVaultValue, vaultValueLine } from './vault-value.ts'

export const changeColumns = ['TIME', 'AGENT', 'CHANGE', 'VALUE']

export function shownChange({ value, ...change }: ControlVaultChange): object {
  return { ...change, ...(value !== undefined && showVaultValue(value)) }
}

export function changeCells(
  output: Parameters<typeof storedLine>[0],
  { kind, value, by, byName, atMs }: ControlVaultChange,
): string[] {
  const shown = value === undefined ? '' : storedLine(output, vaultValueLine(showVaultValue(value)))
  return [new Date(atMs).toISOString(), printable(byName || by), kind, shown]
}
