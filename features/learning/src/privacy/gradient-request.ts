// A task that asks a worker for the sum of its gradients instead of trained weights, so that others can add a
// part of the noise, or all of it. A worker that does not know such tasks finds a limit without noise, and
// refuses them.

import { err, ok, type Result } from '@myelin/base'
import { shardCountMax, taskClipMin, taskNoiseMax } from '../limits.ts'
import type { Shard } from '../shard.ts'

/** Asks for the sum of the gradients, each cut off at the norm `clip`. */
export interface GradientRequest {
  readonly clip: number
  /** The noise that the members of a secure aggregation have to add together; 0 if the coordinator does it. */
  readonly noise: number
  /** The part of the worker's examples that counts in this round, if not all of them do. */
  readonly part?: Shard
}

/** The parameters of a task that belong to a request. */
export function encodeRequest({
  clip,
  noise,
  part,
}: GradientRequest): Readonly<Record<string, number>> {
  const ofPart = part && { partIndex: part.index, partCount: part.count }
  return { clip, sumNoise: noise, ...ofPart }
}

/** Whether a task asks for a sum of gradients. */
export function isGradientTask({ sumNoise }: Readonly<Record<string, unknown>>): boolean {
  return sumNoise !== undefined
}

/** Reads a request from the parameters that a peer sent; undefined if they ask for weights. */
export function decodeRequest(
  parameters: Readonly<Record<string, unknown>>,
): Result<GradientRequest | undefined, 'task_number_out_of_bounds'> {
  const { clip, sumNoise, partIndex, partCount, noise: other } = parameters
  if (!isGradientTask(parameters)) return ok(undefined)
  const isRequest =
    isBetween(clip, taskClipMin, taskNoiseMax) &&
    isBetween(sumNoise, 0, taskNoiseMax) &&
    other === undefined
  if (!isRequest) return err('task_number_out_of_bounds')
  if (partIndex === undefined && partCount === undefined) return ok({ clip, noise: sumNoise })
  const isPart =
    Number.isInteger(partIndex) &&
    Number.isInteger(partCount) &&
    isBetween(partCount, 1, shardCountMax) &&
    isBetween(partIndex, 0, partCount - 1)
  return isPart
    ? ok({ clip, noise: sumNoise, part: { index: partIndex, count: partCount } })
    : err('task_number_out_of_bounds')
}

function isBetween(value: unknown, least: number, most: number): value is number {
  return typeof value === 'number' && value >= least && value <= most
}
