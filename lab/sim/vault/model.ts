// What the entries of a vault must be, computed naively from all of its changes: the newest value of
// each key, and the sum of what each log has added.

import { hexEncode } from '@myelin/base'
import type { Vault } from '@myelin/vault'

type Change = ReturnType<Vault['replica']['entries']['changesIn']>[number]

/** Returns the value that each key must have. Keys are either values or numbers that are added to. */
export function expectedEntries(
  vault: Vault,
  idOf: (place: number) => Uint8Array,
  decode: (change: Change) => unknown,
): ReadonlyMap<string, unknown> {
  const { replica, size } = vault
  const order = ({ cell }: Change) =>
    `${String(cell.stamp).padStart(16, '0')} ${hexEncode(idOf(cell.place))}`
  const changes = replica.entries
    .changesIn(1, size)
    .filter((change) => replica.verdicts.counts(change))
  const sorted = [...changes].sort((a, b) => (order(a) < order(b) ? -1 : 1))
  const values = new Map<string, unknown>()
  const sums = new Map<string, Map<number, number>>()
  for (const change of sorted) {
    const { key, kind, cell } = change
    if (kind === 'set') values.set(key, decode(change))
    else if (kind === 'delete') values.delete(key)
    else if (kind === 'add') {
      const logs = sums.get(key) ?? new Map<number, number>()
      sums.set(key, logs.set(cell.slot, decode(change) as number))
    }
  }
  for (const [key, logs] of sums)
    values.set(
      key,
      [...logs.values()].reduce((sum, value) => sum + value, 0),
    )
  return values
}
