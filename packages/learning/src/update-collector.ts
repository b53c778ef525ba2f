// What becomes of the updates of one round. They are read, averaged or combined by a robust rule; another
// collector adds up halves of updates that it cannot read.

import { err, ok, type Result } from '@myelin/base'
import type { NeuralUpdate } from '@myelin/wire'
import { readChange } from './compression/compressions.ts'
import {
  checkUpdate,
  type UpdateBounds,
  type WeightUpdate,
  weightAverage,
  weightsFromBytes,
} from './federated.ts'
import { type SwarmPlan, swarmModel } from './plan.ts'
import { robustAverage } from './rounds/average.ts'
import type { TaskParameters } from './task.ts'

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

/** Reads all updates and combines them as the plan says. */
export function openCollector(
  plan: SwarmPlan,
  before: Float32Array,
  bounds: UpdateBounds,
): UpdateCollector {
  const { rule } = plan
  const open = new DisposableStack()
  const average = rule === undefined ? open.use(weightAverage(bounds)) : robustAverage(rule, bounds)
  return {
    parameters: {},
    read(sent) {
      const update = readUpdate(sent, before, plan)
      if (!update.ok) return update
      const checked = checkUpdate(update.value, bounds)
      if (!checked.ok) return checked
      const { weights } = checked.value
      return ok({ weights, count: () => void average.add(checked.value) })
    },
    finish: () => {
      using _last = open.move()
      return average.finish()
    },
  }
}

/** Reads an update of a worker that began with `before`. One that cannot compress sends its weights as they are. */
export function readUpdate(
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
