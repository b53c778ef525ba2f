// What becomes of the updates of one round. They are read, averaged or combined by a robust rule; another
// collector adds up halves of updates that it cannot read.

import { err, ok, type Result } from '@myelin/base'
import type { NeuralUpdate } from '@myelin/wire'
import { readChange } from '../compression/compressions.ts'
import {
  checkUpdate,
  type UpdateBounds,
  type WeightUpdate,
  weightsFromBytes,
} from '../federated.ts'
import { roundAverage } from '../rounds/average.ts'
import type { TaskParameters } from '../rounds/events.ts'
import { renewWeights } from '../sessions/staleness.ts'
import { type SwarmPlan, swarmModel } from './plan.ts'

/** An update that can be counted. */
export interface ReadUpdate {
  count(): void
  /** The weights of the worker, if the coordinator can see them. */
  readonly weights?: Float32Array
}

/** Collects the updates of one round. */
export interface UpdateCollector {
  /** Further parameters of each task. */
  readonly parameters: TaskParameters
  /** Checks an update before its task is done. */
  read(update: NeuralUpdate): Promise<Result<ReadUpdate, string>> | Result<ReadUpdate, string>
  /** Rejects if the round cannot end. */
  readonly failed?: Promise<never>
  /** Returns the next weights. */
  finish(): Promise<Float32Array> | Float32Array
}

/** Updates that wait for the end of a round, with the round and the weights that each began with. */
export type UpdateBuffer = (WeightUpdate & { round: number; before: Float32Array })[]

/** Reads all updates and combines them as the plan says. With a `buffer`, late ones count in a later round. */
export function openCollector(
  plan: SwarmPlan,
  before: Float32Array,
  { round, buffer, ...bounds }: UpdateBounds & { round: number; buffer: UpdateBuffer | undefined },
): UpdateCollector {
  const average = roundAverage({ ...bounds, rmsMax: Number.MAX_VALUE }, plan.rule)
  return {
    parameters: {},
    read(sent) {
      const update = readUpdate(sent, before, plan)
      if (!update.ok) return update
      const checked = checkUpdate(update.value, bounds)
      if (!checked.ok) return checked
      const count = () =>
        buffer?.push({ ...checked.value, round, before }) ?? average.add(checked.value)
      return ok({ weights: checked.value.weights, count })
    },
    finish: () => {
      using _last = average
      for (const update of buffer?.splice(0) ?? []) {
        const age = { before: update.before, now: before, staleness: round - update.round }
        average.add({ ...update, weights: renewWeights(update.weights, age) })
      }
      return average.finish()
    },
  }
}

/** Reads an update of a worker that began with `before`. One that cannot compress sends its weights as they are. */
function readUpdate(
  { model, kind, encoding, data, examples }: NeuralUpdate,
  before: Float32Array,
  { compression, shape, model: layers }: SwarmPlan,
): Result<WeightUpdate, string> {
  const isPlain = kind === 'weights' && encoding === undefined
  const isPacked = kind === 'delta' && encoding !== undefined && encoding === compression
  if (model !== swarmModel || !(isPlain || isPacked))
    return err('the update is of another kind or for another model')
  const read = isPacked
    ? readChange(compression, data, shape, layers)
    : weightsFromBytes(data, before.length)
  if (!read.ok) return read
  const weights = isPacked ? read.value.map((change, at) => before[at]! + change) : read.value
  return ok({ weights, examples })
}
