// The leases that machines of other owners have granted to assistants here. They count until they
// end or are given back, whatever their keeper says later, and also after a restart. They are rows
// among the leases that this machine keeps, with the granting owner in place of the holder's name.

import type { AgentId } from '@myelin/identity'
import { isSame, type Lease } from '../../leases.ts'
import type { MachineDatabase } from '../storage/machine-database.ts'
import type { LeaseKey } from './lease-calls.ts'

/** No address has a space. */
const grantedMark = 'granted by '

type LeaseRows = Pick<MachineDatabase, 'leases' | 'putLease' | 'endLease'>

export class GrantedLeases {
  readonly #rows: LeaseRows

  constructor(rows: LeaseRows) {
    this.#rows = rows
  }

  /** A lease that this machine keeps as well stays in its roster. */
  add(lease: Lease, owner: AgentId, nowMs: number): void {
    const row = this.#rowOf(lease)
    const isKept = row !== undefined && !isGranted(row) && row.untilMs > nowMs
    this.#rows.putLease(isKept ? lease : { ...lease, holderName: grantedMark + owner })
  }

  delete(key: LeaseKey): void {
    const row = this.#rowOf(key)
    if (row !== undefined && isGranted(row)) this.#rows.endLease(key)
  }

  has(key: LeaseKey, nowMs: number): boolean {
    return this.valid(nowMs).some((lease) => isSame(lease, key))
  }

  valid(nowMs: number): Lease[] {
    return this.#rows.leases().filter((row) => isGranted(row) && row.untilMs > nowMs)
  }

  #rowOf(key: LeaseKey): Lease | undefined {
    return this.#rows.leases().find((row) => isSame(row, key))
  }
}

/** Whether a row is of a lease that a machine of this owner, or of any other, has granted. */
export function isGranted({ holderName }: Lease, owner?: AgentId): boolean {
  return holderName.startsWith(grantedMark + (owner ?? ''))
}
