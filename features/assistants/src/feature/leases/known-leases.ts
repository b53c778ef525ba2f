// The leases that count here, with the names of their holders. A name in a lease is only a claim of
// its keeper, so holders are named as the directory knows them.

import type { AgentId } from '@myelin/identity'
import { humanName, readAddress } from '../../address.ts'
import type { Lease } from '../../leases.ts'
import type { KnownMachine } from '../directory/directory.ts'

/** Ends the name of a holder that has the lease only by the word of another owner. */
export const unconfirmedMark = ' (unconfirmed)'

export interface Holder {
  readonly address: string
  readonly machine: KnownMachine
}

/** Everyone who can hold a lease: the assistants and owners of machines that count. */
export function holdersOf(machines: readonly KnownMachine[]): ReadonlyMap<AgentId, Holder> {
  const holders = new Map<AgentId, Holder>()
  for (const machine of machines) {
    const { owner, label, assistants } = machine
    if (!holders.has(owner)) holders.set(owner, { address: `${humanName}@${label}`, machine })
    for (const { id, author } of assistants)
      holders.set(id, { address: `${author.name}@${label}`, machine })
  }
  return holders
}

/** A lease that `keeper` keeps, as it is shown here. */
export function namedLease(
  lease: Lease,
  keeper: KnownMachine,
  holders: ReadonlyMap<AgentId, Holder>,
): Lease {
  const holder = holders.get(lease.holder)
  if (holder === undefined) {
    const isBelieved = keeper.isOwn && isUnknownAddress(lease.holderName, holders)
    const holderName = isBelieved ? lease.holderName : `unknown@${keeper.label}`
    return { ...lease, holderName, isForeign: true }
  }
  const isConfirmed = keeper.isOwn
    ? !lease.holderName.endsWith(unconfirmedMark)
    : holder.machine.owner === keeper.owner
  const holderName = isConfirmed ? holder.address : holder.address + unconfirmedMark
  return {
    ...lease,
    holderName,
    ...(isConfirmed && holder.machine.isOwn ? {} : { isForeign: true }),
  }
}

/** Of those with the same text, the first stays, unless a later one is confirmed and it is not. */
export function uniqueBy(leases: readonly Lease[], textOf: (lease: Lease) => string): Lease[] {
  const isConfirmed = ({ holderName }: Lease) => !holderName.endsWith(unconfirmedMark)
  const unique = new Map<string, Lease>()
  for (const lease of leases) {
    const first = unique.get(textOf(lease))
    if (first === undefined || (isConfirmed(lease) && !isConfirmed(first)))
      unique.set(textOf(lease), lease)
  }
  return [...unique.values()]
}

/** True for an address on a machine that is not known here. */
function isUnknownAddress(written: string, holders: ReadonlyMap<AgentId, Holder>): boolean {
  try {
    const { name, machine } = readAddress(written)
    if (written !== `${name}@${machine}`) return false
    return !holders.values().some((holder) => holder.machine.label === machine)
  } catch {
    return false
  }
}
