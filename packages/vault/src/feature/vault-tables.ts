// What people see of the vaults: the entries that were changed last.

import type { DashboardTable } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { entryValue } from '../entry-value.ts'
import { valueText } from '../value-text.ts'
import type { Vault } from '../vault.ts'

/** Changes are looked for in so many of the latest batches. */
const batchesMax = 200
const rowsMax = 20
const valueLengthMax = 200

type NameOf = (agent: AgentId) => string

/** With the size of the vault when its table was made. */
const known = new WeakMap<Vault, { readonly size: number; readonly table: DashboardTable }>()

export function vaultTables(
  vaults: readonly { readonly name: string; readonly vault: Vault }[],
  nameOf: NameOf,
): readonly DashboardTable[] {
  return vaults.flatMap(({ name, vault }) => {
    const before = known.get(vault)
    if (before?.size === vault.size) return [before.table]
    if (!vault.isReadable) return []
    const table = { id: vault.id, name, rows: rowsOf(vault, nameOf) }
    known.set(vault, { size: vault.size, table })
    return [table]
  })
}

function rowsOf(vault: Vault, nameOf: NameOf): DashboardTable['rows'] {
  const latest = vault.latestChanges(batchesMax)
  const keys = [...new Set(latest.map(({ key }) => key))].slice(0, rowsMax)
  return keys.flatMap((key) => {
    const change = latest.find((one) => one.key === key)
    // `get` would throw for what a faulty member has stored.
    const value = entryValue(vault.replica.entries.changesOf(key))
    if (change === undefined || value === undefined) return []
    return [{ key, value: textOf(value), by: nameOf(change.by), atMs: change.atMs }]
  })
}

function textOf(value: unknown): string {
  if (value instanceof Uint8Array) return `${value.length} bytes`
  const text = typeof value === 'string' ? value : valueText(value)
  return text.length > valueLengthMax ? `${text.slice(0, valueLengthMax)}…` : text
}
