// A member can spoil an aggregation with false shares or a false vector, and the masks hide who it was. So if the same
// members fail twice, each further attempt goes without another quarter of them. The quarter without which a round
// succeeds stays out of later ones, for as long as those succeed and have enough members.

import type { AgentId } from '@myelin/identity'

/** Into so many parts the members are cut. */
export const suspectParts = 4

/** Chooses the members of each attempt. */
export class Suspects {
  #out: ReadonlySet<AgentId> = new Set()
  /** The cohort of the last attempt if it has failed, and how often in a row that cohort has. */
  #failed = { cohort: '', times: 0 }

  /** Returns the members of the next attempt, which are `least` or more if the cohort has so many. */
  without(cohort: readonly AgentId[], least: number): readonly AgentId[] {
    const rest = cohort.filter((member) => !this.#out.has(member))
    return rest.length >= least ? rest : cohort
  }

  failed(cohort: readonly AgentId[]): void {
    const times = cohort.join() === this.#failed.cohort ? this.#failed.times + 1 : 1
    this.#failed = { cohort: cohort.join(), times }
    if (times > 1)
      this.#out = new Set(cohort.filter((_, at) => at % suspectParts === times % suspectParts))
  }

  succeeded(): void {
    this.#failed = { cohort: '', times: 0 }
  }
}
