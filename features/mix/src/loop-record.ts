// Finds the mixes that drop packets. A loop is a packet that an agent sends to itself, and a mix cannot tell it from
// mail. A mix is blamed if the loops through it are lost more often than the others, by more than chance explains. So
// no mix is blamed while all loops are lost, as when this agent has no network.

import { mixLoopAgeMsMax, mixLoopsMax } from './limits.ts'

/** How likely it may be that any honest mix is blamed. */
const errorMax = 0.02
/** Some packets are lost on every path, as agents restart. */
const lossMin = 0.02

interface Loop<Mix> {
  readonly mixes: readonly Mix[]
  readonly isLost: boolean
  readonly atMs: number
}

export interface LoopCounts {
  readonly loops: number
  readonly lost: number
}

export class LoopRecord<Mix> {
  #loops: readonly Loop<Mix>[] = []

  add(mixes: readonly Mix[], isLost: boolean, nowMs: number): void {
    this.#loops = [...this.#recent(nowMs).slice(1 - mixLoopsMax), { mixes, isLost, atMs: nowMs }]
  }

  countsOf(mix: Mix, nowMs: number): LoopCounts {
    return countsOf(this.#recent(nowMs).filter(({ mixes }) => mixes.includes(mix)))
  }

  /** Returns those of the mixes that drop packets, the most certain first. */
  droppers(mixes: readonly Mix[], nowMs: number): readonly Mix[] {
    const found: Mix[] = []
    let loops = this.#recent(nowMs)
    for (;;) {
      const blamed = mostCertain(loops, mixes, errorMax / mixes.length)
      if (blamed === undefined) return found
      found.push(blamed)
      // Its losses are not held against the mixes that were on the same paths.
      loops = loops.filter((loop) => !loop.mixes.includes(blamed))
    }
  }

  #recent(nowMs: number): readonly Loop<Mix>[] {
    return this.#loops.filter(({ atMs }) => nowMs - atMs < mixLoopAgeMsMax)
  }
}

function mostCertain<Mix>(
  loops: readonly Loop<Mix>[],
  candidates: readonly Mix[],
  chanceMax: number,
): Mix | undefined {
  const all = countsOf(loops)
  const suspects = new Set(loops.flatMap(({ mixes, isLost }) => (isLost ? mixes : [])))
  let best: { readonly mix?: Mix; readonly chance: number } = { chance: chanceMax }
  for (const mix of candidates.filter((one) => suspects.has(one))) {
    const own = countsOf(loops.filter(({ mixes }) => mixes.includes(mix)))
    // Laplace's rule of succession, for the loops without it.
    const usual = (all.lost - own.lost + 1) / (all.loops - own.loops + 2)
    const isWitnessed = all.loops - own.loops > all.lost - own.lost
    const chance = isWitnessed ? chanceOf(own, Math.max(lossMin, usual)) : 1
    if (chance < best.chance) best = { mix, chance }
  }
  return best.mix
}

/** How likely it is that so many loops or more are lost, if each is with the probability `loss`. */
function chanceOf({ loops, lost }: LoopCounts, loss: number): number {
  let [sum, lnWays] = [0, 0]
  for (let count = loops; count >= lost; count -= 1) {
    sum += Math.exp(lnWays + count * Math.log(loss) + (loops - count) * Math.log(1 - loss))
    lnWays += Math.log(count / (loops - count + 1))
  }
  return sum
}

function countsOf(loops: readonly { readonly isLost: boolean }[]): LoopCounts {
  return { loops: loops.length, lost: loops.filter(({ isLost }) => isLost).length }
}
