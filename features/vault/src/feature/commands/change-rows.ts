// The changes of entries as commands show them: in JSON, and as the rows of a table.

import { printable, storedLine } from '@myelin/command'
import { decodeExact } from '../exact-values.ts'
import type { DoorEvent } from '../protocol.ts'
import { showDecoded, vaultValueLine } from './vault-value.ts'

export const changeColumns = ['TIME', 'AGENT', 'CHANGE', 'VALUE']

/** Takes a change that was asked for with `isExact`. */
export function decodeChange(event: DoorEvent): DoorEvent {
  const { key, kind, by, byName, atMs } = event
  const { value, amount, cursor } = decodeExact<DoorEvent>(event)
  return { key, kind, by, byName, atMs, cursor, amount, value }
}

export function shownChange({ value, ...change }: DoorEvent): object {
  return { ...change, ...(value !== undefined && showDecoded(value)) }
}

export function changeCells(
  output: Parameters<typeof storedLine>[0],
  { kind, value, by, byName, atMs }: DoorEvent,
): string[] {
  const shown = value === undefined ? '' : storedLine(output, vaultValueLine(showDecoded(value)))
  return [new Date(atMs).toISOString(), printable(byName || by), kind, shown]
}
