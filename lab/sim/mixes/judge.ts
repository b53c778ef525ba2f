// How well each attack does: how often it gives a pair of agents that write to each other a higher score than one
// that does not (the area under the ROC curve). 0.5 is a guess, and 1 is always right.

import { mixPacketBytes } from '@myelin/privacy'
import { correlate, countVolume, intersect } from './end-to-end.ts'
import { matchFlows } from './flow-matching.ts'
import { type MixWorldOptions, pairOf, watchMixes } from './world.ts'

export interface Verdict {
  /** By the name of the attack. */
  readonly accuracies: Readonly<Record<string, number>>
  readonly mails: number
  readonly arrived: number
  readonly latencyMs: number
  /** What each agent sends. */
  readonly bytesPerSecond: number
}

/** Scores of what the attack looks for, and of the rest. */
interface Scores {
  readonly right: number[]
  readonly wrong: number[]
}

export interface JudgeOptions extends Omit<MixWorldOptions, 'seed'> {
  readonly seeds: readonly number[]
  /** How many agents belong to the attacker, for one more attack each. */
  readonly owned?: readonly number[]
}

export function judgeMixes({ seeds, owned = [], ...options }: JudgeOptions): Verdict {
  const { agents, minutes } = options
  const scores = new Map<string, Scores>()
  const scoresOf = (attack: string) => {
    const known = scores.get(attack) ?? { right: [], wrong: [] }
    scores.set(attack, known)
    return known
  }
  let [mails, arrived, waitedMs, packets] = [0, 0, 0, 0]
  for (const seed of seeds) {
    const world = watchMixes({ ...options, seed })
    const { sightings, heldMs, pairs } = world
    mails += world.mails
    arrived += world.arrived
    waitedMs += world.latencyMs * world.arrived
    packets += sightings.length
    const judgePairs = (attack: string, found: Float64Array) => {
      const { right, wrong } = scoresOf(attack)
      for (let a = 0; a < agents; a += 1)
        for (let b = a + 1; b < agents; b += 1) {
          const score = (found[a * agents + b] as number) + (found[b * agents + a] as number)
          if (pairs.has(pairOf(a, b))) right.push(score)
          else wrong.push(score)
        }
    }
    const writers = new Set([...pairs].flatMap((pair) => pair.split('-').map(Number)))
    const { right, wrong } = scoresOf('volume')
    for (const [agent, sent] of countVolume(sightings, agents).entries())
      if (writers.has(agent)) right.push(sent)
      else wrong.push(sent)
    const windowMs = 4 * heldMs
    judgePairs('correlation', correlate(sightings, { agents, minutes, sliceMs: 2 * windowMs }))
    judgePairs('intersection', intersect(sightings, { agents, windowMs }))
    for (const own of [0, ...owned]) {
      const name = own === 0 ? 'flow matching' : `flow matching, owns ${own} agents`
      judgePairs(name, matchFlows(sightings, { ...options, heldMs, owned: own }))
    }
  }
  for (const seed of seeds) isolateOne({ ...options, seed }, scoresOf('n−1'))
  const accuracies = [...scores].map(([attack, found]) => [attack, accuracyOf(found)] as const)
  const seconds = seeds.length * agents * minutes * 60
  return {
    accuracies: Object.fromEntries(accuracies),
    mails,
    arrived,
    latencyMs: waitedMs / arrived,
    bytesPerSecond: (packets * mixPacketBytes) / seconds,
  }
}

/** The attacker stops everything but the packets of one writer, and looks for the agents to which it writes. */
function isolateOne(options: MixWorldOptions, { right, wrong }: Scores): void {
  const { sightings, heldMs, pairs, target } = watchMixes({ ...options, isolates: true })
  const { agents } = options
  const found = matchFlows(sightings, { ...options, heldMs, owned: 0 })
  for (let other = 0; other < agents; other += 1) {
    // What others write to the target is stopped, too.
    if (other === target || (other < target && pairs.has(pairOf(target, other)))) continue
    const score = found[target * agents + other] as number
    if (pairs.has(pairOf(target, other))) right.push(score)
    else wrong.push(score)
  }
}

/** By ranks, where equal scores share theirs. */
export function accuracyOf({ right, wrong }: Scores): number {
  const all = [...right.map((score) => [score, 1]), ...wrong.map((score) => [score, 0])] as const
  const sorted = all.toSorted(([a = 0], [b = 0]) => a - b)
  let ranks = 0
  for (let start = 0; start < sorted.length; ) {
    let end = start
    while (end < sorted.length && sorted[end]?.[0] === sorted[start]?.[0]) end += 1
    const hits = sorted.slice(start, end).filter(([, isRight]) => isRight === 1).length
    ranks += hits * ((start + 1 + end) / 2)
    start = end
  }
  const count = right.length
  return (ranks - (count * (count + 1)) / 2) / (count * wrong.length)
}
