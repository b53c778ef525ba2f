// What a history of a cluster is made of. All four stores get the same steps.

import type { SeededRandom } from '@myelin/testkit'
import {
  bytesOf,
  drawNeighbours,
  drawSample,
  either,
  type Samples,
  taken,
  texts,
} from './samples.ts'
import { drawWait, type Fault, type Step, weighted, withFaults } from './steps.ts'

/** The agents that call. PBFT has a fourth founder, and the last agent is a guest that joins and leaves. */
export const callers = 3

export interface ClusterStep extends Step {
  readonly do: keyof typeof weights | 'flood'
  readonly key: string
  readonly value: string
  /** Chooses among the forms of a call. */
  readonly form: number
}

const weights = {
  put: 10,
  putIf: 6,
  delete: 2,
  deleteIf: 2,
  get: 6,
  getLocal: 1,
  list: 3,
  watch: 2,
  lock: 1,
  propose: 1,
  vote: 0.3,
  transfer: 0.1,
  join: 0.1,
  addAbsent: 0.02,
}

export const keys: Samples<string> = {
  ...texts,
  kibibyte: either('é'.repeat(512)),
  huge: either('.'.repeat(5000)),
  number: either(7 as never),
}

const sized = (length: number, weight: number) => ({
  fate: 'taken' as const,
  weight,
  make: (mark: number) => bytesOf(length, mark),
})

export const values: Samples<Uint8Array> = {
  short: sized(8, 30),
  empty: sized(0, 4),
  byte: sized(1, 2),
  window: {
    fate: 'taken',
    weight: 3,
    make: (mark) => Buffer.from(bytesOf(40, mark)).fill(mark, 10).subarray(9, 20),
  },
  medium: sized(70_000, 0.5),
  atLimit: sized(1_000_000, 0.06),
  mebibyte: { ...sized(2 ** 20, 0.04), fate: 'either' },
  overLimit: { ...sized(9 * 2 ** 20, 0.04), fate: 'refused' },
  text: { ...either('text' as never), weight: 0.3 },
  list: { ...either([1, 2] as never), weight: 0.2 },
  nothing: { fate: 'refused', weight: 0.2, make: () => undefined as never },
}

export const durations: Samples<number | undefined> = {
  usual: { ...taken(undefined), weight: 6 },
  brief: { ...taken(2000), weight: 12 },
  zero: either(0),
  negative: either(-1),
  nan: either(Number.NaN),
  endless: either(Infinity),
}

export function drawClusterSteps(
  random: SeededRandom,
  number: number,
): readonly (ClusterStep | Fault)[] {
  const drawn = drawNeighbours(random, keys, 3)
  const focus = weighted(random, { values: 7, lock: 1, propose: 1 })
  const step = (kind: ClusterStep['do']): ClusterStep => ({
    do: kind,
    at: random.between(0, callers - 1),
    waitMs: drawWait(random),
    key: drawn[Number(weighted(random, { 0: 4, 1: 2, 2: 1 }))] as string,
    value: drawSample(random, kind === 'lock' || kind === 'propose' ? durations : values),
    form: random.between(0, 239),
  })
  const steps = Array.from({ length: random.between(4, 12) }, () =>
    step(focus !== 'values' && random.chance(0.4) ? focus : weighted(random, weights)),
  )
  if (number % 100 !== 49) return withFaults(random, steps, { agents: callers, share: 0.2 })
  // A member that watches misses so much that it needs a snapshot.
  const away: Fault = { do: random.pick(['cut', 'stop']), at: 2, waitMs: 0 }
  const near = steps.map((one) => ({ ...one, at: one.at % 2 }))
  return [
    ...[step('put'), { ...step('watch'), at: 2, form: 0 }].map((one) => ({ ...one, waitMs: 300 })),
    ...[away, { do: 'wait', at: 2, waitMs: 20_000 } as const, ...near],
    { ...step('flood'), at: 0, waitMs: Infinity },
  ]
}
