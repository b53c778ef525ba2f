// What people see of the vaults: the entries that were changed last.

import type { DashboardTable } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { entryValue } from '../entry-value.ts'
import type { PlacedChange } from '../replica/entries.ts'
import { wallMsOf } from '../stamp.ts'
import { valueText } from '../value-text.ts'
import type { Vault } from '../vault.ts'

/** Entries are looked for in so many of the latest batches, and of the latest changes. */
const batchesMax = 200
const changesMax = 4096
const rowsMax = 20
const valueLengthMax = 200

type NameOf = (agent: AgentId) => string

/** With the end of the vault's journal when its table was made. */
const known = new WeakMap<Vault, { readonly end: string; readonly table: DashboardTable }>()

export function vaultTables(
  vaults: readonly { readonly name: string; readonly vault: Vault }[],
  nameOf: NameOf,
): readonly DashboardTable[] {
  return vaults.flatMap(({ name, vault }) => {
    const before = known.get(vault)
    const end = JSON.stringify(vault.replica.journal.end)
    if (before?.end === end) return [before.table]
    if (!vault.isReadable) return []
    const table = { id: vault.id, name, rows: rowsOf(vault, nameOf) }
    known.set(vault, { end, table })
    return [table]
  })
}

function rowsOf(vault: Vault, nameOf: NameOf): DashboardTable['rows'] {
  const { entries, logs } = vault.replica
  const rows: DashboardTable['rows'][number][] = []
  const seen = new Set<string>()
  for (const { key } of latestOf(vault)) {
    if (seen.has(key)) continue
    const changes = entries.wholeChangesOf(key)
    // `get` would throw for what a faulty member has stored.
    const value = entryValue(changes)
    // The change that came last may have lost the merge.
    const [newest] = changes.toSorted((a, b) => b.cell.stamp - a.cell.stamp)
    if (value !== undefined && newest !== undefined) {
      const { place, stamp } = newest.cell
      const by = nameOf(logs.agentOf(logs.byNumber(entries.logOf(place)).writer))
      rows.push({ key, value: textOf(value), by, atMs: wallMsOf(stamp) })
    }
    if (seen.add(key).size === rowsMax) break
  }
  return rows
}

function* latestOf({ replica, size }: Vault): Generator<PlacedChange> {
  let left = changesMax
  for (let place = size; place > Math.max(0, size - batchesMax) && left > 0; place -= 1)
    for (let at = (replica.entries.countIn(place) ?? 0) - 1; at >= 0 && left > 0; at -= 1) {
      left -= 1
      const change = replica.entries.changeAt(place, at)
      if (change !== undefined && replica.verdicts.counts(change)) yield change
    }
}

function textOf(value: unknown): string {
  if (value instanceof Uint8Array) return `${value.length} bytes`
  const text = typeof value === 'string' ? value : valueText(value)
  return text.length > valueLengthMax ? `${text.slice(0, valueLengthMax)}…` : text
}
