// Federated averaging (McMahan et al. 2017, algorithm 1). The next global weights are the mean of
// the workers' weights, where each worker counts by the number of its examples. Sums are 64-bit,
// and only one model is in memory, however many workers send.
//
// An update comes from a peer, so `checkUpdate` refuses values that would ruin the average. It
// cannot recognise a careful lie, but it limits what one update can do.

import { err, type Logger, ok, type Result } from '@myelin/base'
import { whole } from '@myelin/base/check'
import { demand } from './errors.ts'
import { datasetExamplesMax, networkParametersMax, updateWeightRmsMax } from './limits.ts'
import { releaseSum, vectorSum } from './vectors/vector-sum.ts'

/** The result that a worker sends after its local training. */
export interface WeightUpdate {
  /** The weights after the training. */
  readonly weights: Float32Array
  /** How many examples the worker trained on, which is the weight of the update in the average. */
  readonly examples: number
}

/** Why an update is refused. */
export type UpdateFault =
  | 'update_examples_invalid'
  | 'update_length_mismatch'
  | 'update_norm_excessive'
  | 'update_not_finite'

/** The limits for updates. */
export interface UpdateBounds {
  /** The number of parameters of the network. */
  readonly length: number
  /**
   * The most examples that a worker may claim. Pass the size of its shard; the default is the size
   * of the largest data set.
   */
  readonly examplesMax?: number
  /** The highest root mean square that the weights may have. */
  readonly rmsMax?: number
}

/** Returns the update if it may go into an average, or the fault if not. */
export function checkUpdate(
  update: WeightUpdate,
  bounds: UpdateBounds,
): Result<WeightUpdate, UpdateFault> {
  return judgeUpdate(update, bounds)
}

/** `estimate` gives the sum of the squares. Only what is near the limit is then computed again. */
function judgeUpdate(
  update: WeightUpdate,
  bounds: UpdateBounds,
  estimate?: (weights: Float32Array) => number,
): Result<WeightUpdate, UpdateFault> {
  const { length, examplesMax = datasetExamplesMax, rmsMax = updateWeightRmsMax } = bounds
  const { weights, examples } = update
  if (weights.length !== length) return err('update_length_mismatch')
  if (!whole(1, examplesMax).accepts(examples)) return err('update_examples_invalid')
  const squaresMax = rmsMax * rmsMax * length
  if (estimate !== undefined && estimate(weights) < surelyBelow * squaresMax) return ok(update)
  let squares = 0
  for (let at = 0; at < weights.length; at += 1) squares += weights[at]! * weights[at]!
  // The square of a 32-bit float fits a double, so the sum is finite exactly if every weight is.
  if (!Number.isFinite(squares)) return err('update_not_finite')
  if (squares > squaresMax) return err('update_norm_excessive')
  return ok(update)
}

/**
 * A running average of updates. Call `add` for each update as it arrives, and `finish` when the
 * round is over.
 */
export interface WeightAverage {
  /** How many updates the average contains. */
  readonly updates: number
  /** How many examples the average contains. */
  readonly examples: number
  /**
   * Adds an update, or returns the fault and leaves the average as it was. The weights are not
   * kept.
   */
  add(update: WeightUpdate): Result<WeightUpdate, UpdateFault>
  /**
   * Returns the mean so far, in new memory. Throws `LEARNING_AVERAGE_EMPTY` before the first
   * update.
   */
  finish(): Float32Array
}

/** An estimate has an error of far less than a hundredth. */
const surelyBelow = 0.99
/** With fewer values, making a module takes longer than the average. */
const vectorValuesMin = 50_000

/**
 * Averages updates one by one, with the memory of one model. Dispose of the average after its last use, and the
 * next one needs no new memory.
 */
export function weightAverage(bounds: UpdateBounds): WeightAverage & Disposable {
  const isLength = bounds.length > 0 && bounds.length <= networkParametersMax
  demand(
    isLength,
    'LEARNING_WEIGHTS_INVALID',
    `${bounds.length} is not a possible number of weights for an average`,
  )
  const vectors = bounds.length < vectorValuesMin ? undefined : vectorSum(bounds.length)
  const sums = vectors?.sums ?? new Float64Array(bounds.length)
  let examples = 0
  let updates = 0
  let isOver = false
  const requireOpen = () =>
    demand(!isOver, 'LEARNING_OPTION_INVALID', 'the average is disposed of; make another one')
  return {
    get updates() {
      return updates
    },
    get examples() {
      return examples
    },
    add(update) {
      requireOpen()
      const checked = judgeUpdate(update, bounds, vectors?.squares)
      if (!checked.ok) return checked
      const { weights, examples: share } = update
      if (vectors !== undefined) vectors.add(weights, share)
      else for (let at = 0; at < sums.length; at += 1) sums[at]! += share * weights[at]!
      examples += share
      updates += 1
      return checked
    },
    finish() {
      requireOpen()
      demand(
        updates > 0,
        'LEARNING_AVERAGE_EMPTY',
        'there is no update to average; wait for the first worker',
      )
      const mean = new Float32Array(sums.length)
      for (let at = 0; at < sums.length; at += 1) mean[at] = sums[at]! / examples
      return mean
    },
    [Symbol.dispose]() {
      if (!isOver && vectors !== undefined) releaseSum(vectors)
      isOver = true
    },
  }
}

/** Returns the result of a round, or the old weights if it has overflowed, since no checkpoint of it could be read. */
export function finiteOr(next: Float32Array, old: Float32Array, logger: Logger): Float32Array {
  if (next.every(Number.isFinite)) return next
  logger.log('warn', 'round-discarded', { reason: 'weights_not_finite' })
  return old
}

/** Returns the weights as little-endian 32-bit floats (IEEE 754), in new memory. */
export function weightsToBytes(weights: Float32Array): Uint8Array {
  const bytes = new Uint8Array(weights.length * 4)
  if (isLittleEndian) {
    bytes.set(new Uint8Array(weights.buffer, weights.byteOffset, weights.byteLength))
    return bytes
  }
  const view = new DataView(bytes.buffer)
  for (let at = 0; at < weights.length; at += 1) view.setFloat32(4 * at, weights[at]!, true)
  return bytes
}

/** Why received weights are refused. */
export type WeightsFault = 'weights_length_mismatch' | 'weights_not_finite'

/**
 * Reads exactly `length` weights from bytes, in new memory. The bytes may have any alignment. All
 * returned weights are finite.
 */
export function weightsFromBytes(
  bytes: Uint8Array,
  length: number,
): Result<Float32Array, WeightsFault> {
  if (length > networkParametersMax || bytes.length !== length * 4)
    return err('weights_length_mismatch')
  // `slice` copies, and its copy starts at offset 0. Received bytes rarely lie at a multiple of
  // four, which a Float32Array needs.
  const copy = Uint8Array.prototype.slice.call(bytes)
  const weights = new Float32Array(copy.buffer, 0, length)
  if (!isLittleEndian) {
    const view = new DataView(copy.buffer)
    for (let at = 0; at < length; at += 1) weights[at] = view.getFloat32(4 * at, true)
  }
  for (let at = 0; at < length; at += 1) {
    if (!Number.isFinite(weights[at]!)) return err('weights_not_finite')
  }
  return ok(weights)
}

const isLittleEndian = new Uint8Array(Uint16Array.of(1).buffer)[0] === 1
