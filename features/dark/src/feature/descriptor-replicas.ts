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
  /** The rounds in which all keepers failed count as one. */
  attempts: number
}

/** How often a descriptor is sent again to a member that has not taken it. Some never will. */
const repeatsMax = 3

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

  /** Calls `store` for each keeper that lacks the descriptor. While all do, there is no limit. */
  async send(period: number, store: (keeper: AgentId) => Promise<boolean>): Promise<void> {
    const all = this.#replicas.filter((one) => one.period === period)
    const isRepeat = all.some(({ isStored }) => isStored)
    const lacking = all.filter(
      ({ isStored, attempts }) => !isStored && (!isRepeat || attempts <= repeatsMax),
    )
    await Promise.all(
      lacking.map(async (replica) => {
        replica.attempts = isRepeat ? replica.attempts + 1 : 1
        replica.isStored = await store(replica.keeper)
      }),
    )
  }
}
