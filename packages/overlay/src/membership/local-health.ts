// Estimates whether this agent itself is slow (Lifeguard, Dadgar et al. 2018, §IV.A). If it gets no
// answers from any member, it waits longer and accuses others less.

const scoreMax = 7

export class LocalHealth {
  #score = 0

  /** The factor by which waits are extended. */
  get factor(): number {
    return this.#score + 1
  }

  change(by: number): void {
    this.#score = Math.min(scoreMax, Math.max(0, this.#score + by))
  }
}
