// What the coordinator and the workers of your own model agree on when updates are masked or noised.
//
// A task with `isMasked` is answered with `held`, and its result stays with the worker. The steps of one secure
// aggregation follow as tasks of their own, each answered with `answer` or `declined`. A long answer travels in
// pieces, so a sum has the same members for all of its values. A task with `updateClip` and `updateNoise` asks for noise.
// With `exampleNoise` and the like, the worker's own function adds it in each step of DP-SGD.

import { concatBytes, utf8Decode, utf8Encode } from '@myelin/base'
import type { Sha256Prefix } from '@myelin/crypto'
import type { TaskAssignment } from '@myelin/wire'
import { trainingMetricsMax } from '../limits.ts'
import type { TaskParameters } from '../rounds/events.ts'
import { commonPart } from '../secure-aggregation/messages.ts'
import type { ModelPlan, ModelPrivacy } from './model-events.ts'

export const hidingActions = { held: 'held', answer: 'answer', declined: 'declined' } as const
/** The words of each number in a sum of metrics: steps of 2^-72, up to 3e35. */
export const metricWidth = 6

const digestBytes = 32
const wideWeightsMax = 2 ** 20
const nameLengthMax = 256

/** A task with all of its weights. */
export type WholeTask = Pick<TaskAssignment, 'kind' | 'round' | 'parameters' | 'body'>

/** The words of each number in a sum of changes. Small models can afford more digits. */
export function changeWidth(weights: number): number {
  return weights <= wideWeightsMax ? 4 : 2
}

export function parametersOf({ parameters, isPrivate, privacy }: ModelPlan): TaskParameters {
  return {
    ...parameters,
    ...(isPrivate === true && { isMasked: true }),
    ...(privacy && noiseParameters(privacy)),
  }
}

function noiseParameters({ clip, noise, examples }: ModelPrivacy): TaskParameters {
  if (examples === undefined) return { updateClip: clip, updateNoise: noise }
  const { rate: exampleRate, steps: exampleSteps, metricNoise } = examples
  return { exampleClip: clip, exampleNoise: noise, exampleRate, exampleSteps, metricNoise }
}

/** What the task of each member of a sum must have in common with those of the others. `hashed` has taken the body. */
export function digestOf(
  { kind, round, parameters, body }: WholeTask,
  hashed?: Sha256Prefix,
): Uint8Array {
  const { shardCount: _count, modelBytes: _bytes, ...common } = parameters
  return commonPart({ parameters: { ...common, kind, round }, weights: body }, hashed)
}

/** Says which results are summed: those of one task, and these metrics of a measurement. */
export function encodeSubject(digest: Uint8Array, names: readonly string[]): Uint8Array {
  return concatBytes(digest, encodeNames(names))
}

export function decodeSubject(subject: Uint8Array) {
  const names = decodeNames(subject.subarray(digestBytes)) ?? []
  return { digest: subject.subarray(0, digestBytes), names }
}

/** The body of `held`: the names of the metrics that a worker has, or nothing if it has no examples. Each `unusable` one is in a list of its own. */
export function encodeNames(
  names: readonly string[] | undefined,
  unusable: readonly string[] = [],
): Uint8Array {
  const marked = unusable.map((name) => [name])
  return utf8Encode(names === undefined ? '' : JSON.stringify([...names, ...marked]))
}

export function decodeUnusable(body: Uint8Array): readonly string[] {
  try {
    const names: unknown[] = JSON.parse(utf8Decode(body) ?? '')
    return names
      .filter(Array.isArray)
      .flat()
      .filter((name) => typeof name === 'string')
  } catch {
    return []
  }
}

export function decodeNames(body: Uint8Array): readonly string[] | undefined {
  try {
    const names: unknown[] = JSON.parse(utf8Decode(body) ?? '')
    const usable = names.filter((name) => typeof name === 'string' && name.length <= nameLengthMax)
    return [...new Set(usable as string[])].slice(0, trainingMetricsMax)
  } catch {
    return undefined
  }
}
