// Estimates how many datagrams are missing, from their counters: those below the highest one that
// have not arrived. A late datagram counts as lost until it arrives. Pure.

export class Arrivals {
  #epoch = 0
  #highest = -1
  /** Datagrams that were expected in earlier epochs. */
  #expectedBefore = 0
  #arrived = 0

  /** Returns true if this is the latest datagram of its sender so far. */
  add(epoch: number, counter: number): boolean {
    this.#arrived += 1
    if (epoch < this.#epoch) return false
    if (epoch > this.#epoch) {
      this.#expectedBefore += this.#highest + 1
      this.#epoch = epoch
      this.#highest = -1
    }
    if (counter <= this.#highest) return false
    this.#highest = counter
    return true
  }

  get lost(): number {
    return Math.max(0, this.#expectedBefore + this.#highest + 1 - this.#arrived)
  }
}
