// The permits in the batches of a replica, and how they get into its permissions.

import { equalBytes } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { LogEnd, StoredBatch, StoredLog, VaultStore } from '../ports.ts'
import type { DatedPermit } from '../rights/consents.ts'
import type { Permissions } from '../rights/permissions.ts'
import { decodePermits, type Permit, type SignedPermit, signedPermit } from '../rights/permits.ts'
import type { Branches } from './branches.ts'
import type { Logs } from './logs.ts'
import { stampOf } from './stored-batches.ts'

export interface StoredPermitsParts {
  readonly store: VaultStore
  readonly permissions: Permissions
  readonly logs: Logs
  readonly branches: Branches
}

type StoredPermit = DatedPermit & SignedPermit

export class StoredPermits {
  readonly #parts: StoredPermitsParts

  constructor(parts: StoredPermitsParts) {
    this.#parts = parts
  }

  /** Gives the permissions what the store has. */
  restore(): void {
    const { permissions } = this.#parts
    for (const permit of this.all())
      if (permissions.mayHaveOwned(permit.by)) permissions.add(permit)
  }

  /** Takes the permits of a new batch. Returns whether that may change which stored batches count. */
  add(permits: readonly SignedPermit[]): boolean {
    const { permissions } = this.#parts
    const isAffected = permits.some(
      ({ agent, cuts, recovers, spares }) =>
        recovers || spares !== undefined || this.#hasAfter(agent, cuts),
    )
    const before = new Set(permissions.hasCoOwners ? permissions.valid() : [])
    for (const permit of permits) permissions.add(permit)
    // The removal of an owner can void other permits, and make void ones count again.
    const after = before.size === 0 ? [] : permissions.valid()
    const earlier = after.filter((permit) => !permits.includes(permit))
    const hasChanged = earlier.length !== before.size || earlier.some((one) => !before.has(one))
    return isAffected || hasChanged
  }

  /** The batches with permits, in the order of their arrival. */
  batches(): readonly StoredBatch[] {
    const { store, logs } = this.#parts
    const positions = logs.all().flatMap(({ number }) => store.permitPlaces(number))
    return positions.sort((a, b) => a - b).map((position) => store.batch(position) as StoredBatch)
  }

  /** All permits, also void ones. */
  all(): readonly StoredPermit[] {
    return this.batches().flatMap((batch) => this.in(batch))
  }

  /** The permits that are not void. */
  valid(): readonly StoredPermit[] {
    const names = new Set(this.#parts.permissions.valid().map(({ name }) => name))
    return this.all().filter(({ name }) => names.has(name))
  }

  in(batch: StoredBatch): readonly StoredPermit[] {
    const { logs } = this.#parts
    const [permits, stamp] = [decodePermits(batch.content), stampOf(batch)]
    const log = logs.byNumber(batch.log) as StoredLog | undefined
    if (!permits.ok || log === undefined) return []
    const by = logs.agentOf(log.writer)
    return permits.value.map((permit) => ({ ...signedPermit(permit, by), stamp }))
  }

  /** Whether the replica has batches of an agent that are not before the cuts. */
  #hasAfter(agent: AgentId, cuts: Permit['cuts']): boolean {
    const { logs, branches } = this.#parts
    return logs.all().some(({ number, writer, instance }) => {
      if (logs.agentOf(writer) !== agent) return false
      const own = cuts.filter((one) => equalBytes(one.instance, instance))
      const isCut = (end: LogEnd) => own.some((cut) => branches.leadsTo(number, end, cut))
      return !logs.endsOf(number).every(isCut)
    })
  }
}
