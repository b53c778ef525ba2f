// What a history of a vault is made of.

import type { SeededRandom } from '@myelin/testkit'
import {
  bytesOf,
  drawNeighbours,
  drawSample,
  either,
  refused,
  type Sample,
  type Samples,
  taken,
  texts,
} from './samples.ts'
import { type Fault, type Step, weighted, withFaults } from './steps.ts'
import type { Edit } from './vault-model.ts'

export const copies = 3

export interface EditStep {
  readonly kind: Edit['kind']
  readonly key: string
  readonly value: string
}

export interface VaultStep extends Step {
  readonly do: keyof typeof weights
  readonly edits: readonly [EditStep, ...EditStep[]]
  /** Chooses among the forms of a call. */
  readonly form: number
}

const weights = {
  write: 14,
  transaction: 3,
  burst: 2,
  addTogether: 1,
  bulk: 0.02,
  watch: 2,
  revoke: 1,
  clean: 1.5,
  check: 0.3,
  prove: 0.5,
  ask: 0.5,
  open: 0.3,
}

export const keys: Samples<string> = {
  ...texts,
  atLimit: taken('é'.repeat(512)),
  overLimit: refused(`${'é'.repeat(512)}a`),
  number: either(7 as never),
}

const made = (fate: Sample<unknown>['fate'], weight: number, make: (mark: number) => unknown) => ({
  fate,
  weight,
  make,
})
const nested = (levels: number): unknown => (levels === 0 ? 1 : [nested(levels - 1)])
const fields = (count: number) =>
  Object.fromEntries(Array.from({ length: count }, (_, i) => [`f${i}`, i]))

export const values: Samples<unknown> = {
  ...Object.fromEntries(
    Object.entries(texts).map(([name, text]) => [name, { ...text, weight: 0.3 }]),
  ),
  empty: taken(''),
  null: taken(null),
  flag: taken(false),
  digits: taken('41'),
  zero: made('taken', 4, () => 0),
  number: made('taken', 8, (mark) => 100 * mark),
  nan: taken(Number.NaN),
  infinite: taken(-Infinity),
  unsafe: taken(2 ** 60),
  fraction: taken(0.1),
  minusZero: either(-0),
  nothing: either(undefined),
  bigint: taken(2n ** 63n),
  smallBigint: either(5n),
  hugeBigint: either(2n ** 64n),
  object: made('taken', 4, (mark) => ({ mark, list: [1, 'two', null], bytes: bytesOf(3, mark) })),
  bytes: made('taken', 3, (mark) => bytesOf(mark % 3 === 0 ? 0 : 16, mark)),
  protoField: made('either', 0.5, () => JSON.parse('{"__proto__":{"a":1}}')),
  oddFields: made('either', 0.5, () => ({
    '': 1,
    constructor: 2,
    [`\ufeff${'a'.repeat(220)}`]: 3,
  })),
  halfField: made('either', 0.3, () => ({ '\ud83d': 1, '\ud83e': 2 })),
  missingItem: made('either', 0.3, () => [1, undefined]),
  date: made('either', 0.2, () => new Date(0)),
  map: made('either', 0.2, () => new Map([[1, 2]])),
  floats: made('either', 0.2, () => Float32Array.of(1.5)),
  deep: made('taken', 0.5, () => nested(31)),
  deepest: made('either', 0.5, (mark) => nested(32 + (mark % 2))),
  tooDeep: made('refused', 0.2, () => nested(200)),
  wide: made('taken', 0.05, () => fields(5000)),
  longList: made('taken', 0.02, () => Array.from({ length: 70_000 }, (_, i) => i % 100)),
  nearLimit: made('taken', 0.05, (mark) => bytesOf(512 * 1024 - 8, mark)),
  atLimit: made('either', 0.03, (mark) => bytesOf(512 * 1024, mark)),
  overLimit: made('refused', 0.1, (mark) => bytesOf(512 * 1024 + 1, mark)),
}

export const amounts: Samples<unknown> = {
  one: made('taken', 8, () => 1),
  some: made('taken', 8, (mark) => 7 * mark),
  zero: taken(0),
  negative: taken(-3),
  fraction: taken(0.1),
  large: made('either', 0.3, () => 1e17),
  largest: made('either', 0.2, () => Number.MAX_VALUE),
  nan: made('refused', 0.3, () => Number.NaN),
  text: made('refused', 0.3, () => '1'),
}

export const updates: Samples<unknown> = {
  bytes: made('taken', 10, (mark) => bytesOf(12, mark)),
  empty: made('taken', 1, () => new Uint8Array(0)),
  text: made('either', 0.3, () => 'text'),
}

export const samplesOf = { set: values, delete: values, add: amounts, append: updates } as const

export function drawVaultSteps(random: SeededRandom): readonly (VaultStep | Fault)[] {
  const drawn = drawNeighbours(random, keys, 3)
  const focus = weighted(random, { values: 5, counter: 4, document: 1 })
  const kinds = {
    values: { set: 10, delete: 2, add: 2, append: 0 },
    counter: { set: 2, delete: 1, add: 8, append: 0 },
    document: { set: 1, delete: 1, add: 0, append: 5 },
  }[focus]
  const edit = (): EditStep => {
    const kind = weighted(random, kinds)
    const isReset = focus === 'counter' && kind === 'set' && random.chance(0.8)
    const value = isReset ? random.pick(['zero', 'number']) : drawSample(random, samplesOf[kind])
    return { kind, key: drawn[Number(weighted(random, { 0: 6, 1: 2, 2: 1 }))] as string, value }
  }
  const steps = Array.from(
    { length: random.between(4, 12) },
    (): VaultStep => ({
      do: weighted(random, weights),
      at: random.between(0, copies - 1),
      waitMs: Infinity,
      edits: [edit(), edit(), edit()],
      form: random.between(0, 239),
    }),
  )
  return withFaults(random, steps, { agents: copies, share: 0.45 })
}
