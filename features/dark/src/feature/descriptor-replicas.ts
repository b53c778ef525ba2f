// Which members have the current descriptor of a domain. Each copy costs an onion route, so only the others get one.

import type { AgentId } from '@myelin/identity'

export interface Placement {
  readonly period: number
  readonly keepers: readonly AgentId[]
}

interface Replica {
  readonly period: number
  readonly keeper: AgentId
  isStored: boolean
  attempts: number
}

/** How often a descriptor is sent to a member that does not take it. Some never will. */
const attemptsMax = 4

export class DescriptorReplicas {
  #replicas: readonly Replica[] = []

  /** The copies that members have taken. */
  get count(): number {
    return this.#replicas.filter(({ isStored }) => isStored).length
  }

  /** A member that leaves the keepers is forgotten, because it may come back without its copy. */
  plan(placements: readonly Placement[], isChanged: boolean): void {
    const before = isChanged ? [] : this.#replicas
    this.#replicas = placements.flatMap(({ period, keepers }) =>
      keepers.map(
        (keeper) =>
          before.find((one) => one.period === period && one.keeper === keeper) ??
          ({ period, keeper, isStored: false, attempts: 0 } satisfies Replica),
      ),
    )
  }

  /** Calls `store` for each keeper that lacks the descriptor. While all do, the attempts have no limit. */
  async send(period: number, store: (keeper: AgentId) => Promise<boolean>): Promise<void> {
    const all = this.#replicas.filter((one) => one.period === period)
    const limit = all.some(({ isStored }) => isStored) ? attemptsMax : Number.POSITIVE_INFINITY
    const lacking = all.filter(({ isStored, attempts }) => !isStored && attempts < limit)
    await Promise.all(
      lacking.map(async (replica) => {
        replica.attempts += 1
        replica.isStored = await store(replica.keeper)
      }),
    )
  }
}
