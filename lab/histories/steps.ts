// A history is a list of steps: plain data, drawn from a seed. Every part of such a list is a history too, so one that
// fails can be shortened.

import type { SeededRandom } from '@myelin/testkit'
import type { Play } from './play.ts'
import type { World } from './world.ts'

export interface Step {
  readonly do: string
  /** The number of the agent. */
  readonly at: number
  /** The next step follows when this one has ended, or after this time: then they overlap. */
  readonly waitMs: number
}

export interface Fault extends Step {
  readonly do: 'cut' | 'stop' | 'restart' | 'heal' | 'wait'
}

/** A store under test, with its model. */
export interface Subject<Own extends Step = Step> {
  readonly agents: number
  draw(random: SeededRandom, number: number): readonly (Own | Fault)[]
  /** Called once for the agents of a series. */
  found(world: World): Promise<void>
  begin(play: Play): Promise<Player<Own>>
}

export interface Player<Own extends Step> {
  play(step: Own): Promise<void>
  /** Called after each fault, before the next step. */
  afterFault?(): Promise<void>
  /** Compares what has happened with the model, and leaves the agents ready for the next history. */
  finish(): Promise<void>
}

const faultKinds: ReadonlySet<string> = new Set(['cut', 'stop', 'restart', 'heal', 'wait'])

export function isFault(step: Step): step is Fault {
  return faultKinds.has(step.do)
}

/** Picks by weight: `{ put: 3, get: 1 }` gives `put` three times as often. */
export function weighted<Name extends string>(
  random: SeededRandom,
  weights: Readonly<Record<Name, number>>,
): Name {
  const entries = Object.entries(weights) as [Name, number][]
  let left = random.fraction() * entries.reduce((sum, [, weight]) => sum + weight, 0)
  for (const [name, weight] of entries) {
    left -= weight
    if (left < 0) return name
  }
  return (entries[0] as [Name, number])[0]
}

export function drawWait(random: SeededRandom): number {
  return Number(weighted(random, { 0: 6, 2: 2, 5: 1, 300: 6, 2500: 2, 11000: 0.2 }))
}

/** Puts a few faults among the steps of `share` of all histories. */
export function withFaults<Own extends Step>(
  random: SeededRandom,
  steps: readonly Own[],
  { agents, share }: { readonly agents: number; readonly share: number },
): readonly (Own | Fault)[] {
  const all: (Own | Fault)[] = [...steps]
  for (let left = random.chance(share) ? random.between(1, 3) : 0; left > 0; left -= 1) {
    const kind = weighted(random, { cut: 12, stop: 1, restart: 2 })
    const at = random.between(0, agents - 1)
    const from = random.between(0, all.length)
    all.splice(from, 0, { do: kind, at, waitMs: 0 })
    if (kind === 'restart') continue
    const waitMs = Number(weighted(random, { 0: 10, 2500: 4, 20000: 0.5 }))
    const ending: Fault[] = [
      { do: 'wait', at, waitMs },
      { do: 'heal', at, waitMs: 0 },
    ]
    all.splice(random.between(from + 1, all.length), 0, ...ending)
  }
  return all
}
