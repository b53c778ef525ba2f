// All work of the coordinator that touches every weight. It changes the file of the model in place, and so can run in
// a thread that shares that memory.

import { ServerOptimiser } from '../sessions/server-optimiser.ts'
import { decodeSafetensors, encodeSafetensors, type Tensor } from '../tensors/safetensors.ts'
import { hashOf, type StoredFile } from '../transfer/arriving-file.ts'
import { type Copy, copiesOf, isSame } from '../transfer/copies.ts'
import { trainedPart } from './frozen.ts'
import type { Tensors } from './model.ts'
import { ModelAverage } from './model-average.ts'
import { hidesWorkers } from './model-budget.ts'
import type { ModelPlan } from './model-events.ts'
import { withUsableVariances } from './model-statistics.ts'
import { withTies } from './model-ties.ts'
import { faultOfValues, type UpdateRefusal } from './model-update.ts'
import { sizeOf, valuesOf, withValues } from './tensor-values.ts'
import { type PieceReader, piecesOf, readerOf } from './update-pieces.ts'

/** Fewer lost changes in a piece say nothing. */
const lostChangesMin = 16

export interface ArithmeticData {
  readonly file: Uint8Array
  readonly plan: Pick<
    ModelPlan,
    'rule' | 'strategy' | 'serverRate' | 'privacy' | 'ties' | 'weightMax' | 'frozen'
  >
}

export interface CountedUpdate {
  /** It has passed `check`, or is the coordinator's own. */
  readonly update: StoredFile | Tensors
  readonly examples: number
}

/** The weights as they are now. */
export interface ModelVersion {
  readonly hash: string
  readonly copies: readonly Copy[]
  /** For a worker that has the version before. */
  readonly changes?: { readonly base: string; readonly copies: readonly Copy[] }
}

/** `rounded` names a tensor whose type loses most changes of the update. */
export type Verdict = UpdateRefusal | { readonly rounded: string | undefined }

export type ModelArithmetic = {
  describe(input: undefined): ModelVersion
  check(input: CountedUpdate): Verdict
  combine(input: { updates: readonly CountedUpdate[]; base: string }): ModelVersion
  encode(metadata: Readonly<Record<string, string>>): Uint8Array
}

export function modelArithmetic({ file, plan }: ArithmeticData): ModelArithmetic {
  const read = decodeSafetensors(file)
  const all: Tensors = read.ok ? read.value : new Map()
  const frozen = new Set(plan.frozen)
  const model = trainedPart(all, frozen)
  const { serverRate: rate, strategy = rate === undefined ? undefined : 'fedavg' } = plan
  const optimiser = strategy && new ServerOptimiser({ strategy, ...(rate && { rate }) })
  const describe = () => ({ hash: hashOf(file), copies: copiesOf(file) })
  const isByValue = [undefined, 'median', 'trimmed-mean'].includes(plan.rule)
  return {
    describe,
    check: (counted) => check(counted, model, plan),
    combine: ({ updates, base }) => {
      const readers = updates.map(({ update, examples }) => ({
        read: readerOf(update, model, frozen) as PieceReader,
        examples,
      }))
      const next =
        isByValue && optimiser === undefined && !hidesWorkers(plan.privacy)
          ? nextPieces(readers, model, plan)
          : nextTensors(readers, model, plan, optimiser)
      const changed = new Set<string>()
      for (const [name, before, { data }] of next) {
        if (!changed.has(name) && !isSame(data, before.data)) changed.add(name)
        before.data.set(data)
      }
      const kept = (name: string, data: Uint8Array) =>
        changed.has(name) ? undefined : data.byteOffset - file.byteOffset
      return { ...describe(), changes: { base, copies: copiesOf(file, kept) } }
    },
    encode: (metadata) => encodeSafetensors(Object.fromEntries(all), metadata),
  }
}

type Readers = readonly { readonly read: PieceReader; readonly examples: number }[]
type Replacement = readonly [name: string, before: Tensor, next: Tensor]

function check({ update, examples }: CountedUpdate, model: Tensors, plan: ArithmeticData['plan']) {
  const read = readerOf(update, model, new Set(plan.frozen))
  if (typeof read !== 'function') return read
  let rounded: string | undefined
  // The mean of no rows is NaN, and such an update does not count anyway.
  if (examples > 0)
    for (const { name, from, count, before } of piecesOf(model)) {
      const piece = read(name, from, count)
      const fault = faultOfValues(name, piece, before, plan)
      if (fault !== undefined) return fault
      if (from === 0 && rounded === undefined && losesChanges(piece, before)) rounded = name
    }
  return { rounded }
}

function losesChanges(piece: Tensor, before: Tensor): boolean {
  if ((before.type !== 'BF16' && before.type !== 'F16') || piece.type === before.type) return false
  const [now, old] = [valuesOf(piece), valuesOf(before)]
  const stored = valuesOf(withValues(before, now))
  let [changed, lost] = [0, 0]
  for (let at = 0; at < now.length; at += 1) {
    if (now[at] === old[at]) continue
    changed += 1
    if (stored[at] === old[at]) lost += 1
  }
  return lost >= lostChangesMin && 2 * lost > changed
}

function* nextPieces(
  readers: Readers,
  model: Tensors,
  { rule }: ArithmeticData['plan'],
): Generator<Replacement> {
  for (const { name, from, count, before } of piecesOf(model)) {
    const average = new ModelAverage(new Map([[name, before]]), rule)
    for (const { read, examples } of readers)
      average.add(new Map([[name, read(name, from, count)]]), examples)
    yield [name, before, average.finish(undefined).get(name)!]
  }
}

/** Strategies and rules that compare whole updates need them at once. */
function nextTensors(
  readers: Readers,
  model: Tensors,
  { rule, privacy, ties = [] }: ArithmeticData['plan'],
  optimiser: ServerOptimiser | undefined,
): Replacement[] {
  const average = new ModelAverage(model, rule)
  for (const { read, examples } of readers) {
    const whole = [...model].map(([name, { shape }]): [string, Tensor] => {
      const { type, data } = read(name, 0, sizeOf({ shape }))
      return [name, { type, shape, data: new Uint8Array(data) }]
    })
    average.add(new Map(whole), examples)
  }
  const mean = average.finish(optimiser)
  const trained = ties.filter(([name = '']) => model.has(name))
  const next = hidesWorkers(privacy) ? withTies(withUsableVariances(mean, model), trained) : mean
  return [...model].map(([name, before]) => [name, before, next.get(name)!])
}
