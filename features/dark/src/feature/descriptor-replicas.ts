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
  /** The rounds in which it lacked the descriptor. Those in which all keepers did count as one. */
  rounds: number
}

/** After this many rounds, the pause between attempts doubles, because some members never take a descriptor. */
const eagerRounds = 4

export class DescriptorReplicas {
  #replicas: readonly Replica[] = []

  /** The member of each copy that was taken. */
  get keepers(): readonly AgentId[] {
    return this.#replicas.filter(({ isStored }) => isStored).map(({ keeper }) => keeper)
  }

  /** A member that leaves the keepers is forgotten, because it may come back without its copy. */
  plan(placements: readonly Placement[], isChanged: boolean): void {
    const before = isChanged ? [] : this.#replicas
    this.#replicas = placements.flatMap(({ period, keepers }) =>
      keepers.map(
        (keeper) =>
          before.find((one) => one.period === period && one.keeper === keeper) ??
          ({ period, keeper, isStored: false, rounds: 0 } satisfies Replica),
      ),
    )
  }

  /** Calls `store` for each keeper that lacks the descriptor. While all do, there is no backoff. */
  async send(period: number, store: (keeper: AgentId) => Promise<boolean>): Promise<void> {
    const all = this.#replicas.filter((one) => one.period === period)
    const isRepeat = all.some(({ isStored }) => isStored)
    const lacking = all.filter(({ isStored }) => !isStored)
    for (const replica of lacking) replica.rounds = isRepeat ? replica.rounds + 1 : 1
    await Promise.all(
      lacking.filter(isDue).map(async (replica) => {
        replica.isStored = await store(replica.keeper)
      }),
    )
  }
}

function isDue({ rounds }: Replica): boolean {
  return rounds <= eagerRounds || Number.isInteger(Math.log2(rounds))
}
