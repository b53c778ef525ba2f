// What a worker says when it registers: a version, random bytes that name its present start, and a
// revision. It keeps its results, so it does a task only once in each start.

import { emptyBytes, hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { modelInlineBytesMax, modelMessageBytesMax } from '../limits.ts'
import type { GlobalModel } from './global-model.ts'
import type { WholeTask } from './hiding.ts'
import type { ModelPlan } from './model-events.ts'

/** Such a worker has no streams, and gets large weights in pieces. */
export const piecesVersion = 3
/** Such a worker knows streams of weights. */
export const streamVersion = 4
export const startIdBytes = 16
/** A coordinator of 0.4.0 sends a plan only to a worker that says this. */
export const planRevision = 1

/** Says why a worker cannot take part: one that names no version would send its update as it is. */
export function objectionTo(
  [version = 0]: Uint8Array,
  { isPrivate, privacy }: ModelPlan,
): string | undefined {
  const isHidden = isPrivate === true || privacy !== undefined
  if (!isHidden || version >= piecesVersion) return undefined
  return 'this training hides the updates of your own model; upgrade this worker'
}

export function weightsFor(
  [version = piecesVersion]: Uint8Array,
  { file, version: { hash } }: GlobalModel,
): Pick<WholeTask, 'body' | 'parameters'> {
  const hasStreams = version >= streamVersion
  if (file.length <= (hasStreams ? modelInlineBytesMax : modelMessageBytesMax))
    return { body: file, parameters: {} }
  const parameters = { modelBytes: file.length, ...(hasStreams && { modelHash: hash }) }
  return { body: emptyBytes, parameters }
}

/** Counts how often each worker has begun its task of one step. */
export class TaskStarts {
  readonly #last = new Map<AgentId, { readonly start: string; readonly count: number }>()

  /** How often each worker has said that a start of its task has failed. */
  readonly failures: Map<AgentId, number> = new Map()

  /** Call it each time that the task leaves. */
  count(worker: AgentId, metadata: Uint8Array): number {
    const start = hexEncode(metadata.subarray(1, 1 + startIdBytes))
    const last = this.#last.get(worker)
    const count = (last?.count ?? 0) + (start !== '' && start === last?.start ? 0 : 1)
    this.#last.set(worker, { start, count })
    return count
  }
}
