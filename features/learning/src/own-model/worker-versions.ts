// What each worker can do, by what it says when it registers: a version, and maybe some random bytes that name
// its present start. A worker that names it keeps its results, so it does a task only once in each start.
// A byte after those says that it answers to a plan, and knows frozen tensors, sums of 32 bits and noise for each example.

import { emptyBytes, hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { modelInlineBytesMax, modelMessageBytesMax } from '../limits.ts'
import type { GlobalModel } from './global-model.ts'
import { hidingVersion, type WholeTask } from './hiding.ts'
import type { ModelPlan } from './model-events.ts'
import { workerVersion } from './model-pieces.ts'

/** Such a worker knows streams of weights. */
export const streamVersion = 4
export const startIdBytes = 16
export const planRevision = 1

export function knowsPlans(metadata: Uint8Array): boolean {
  return (metadata[1 + startIdBytes] ?? 0) >= planRevision
}

/** Says why a worker cannot take part. `refusal` is why an update of it was refused, if one was. */
export function objectionTo(
  metadata: Uint8Array,
  { isPrivate, privacy, frozen = [], sumBits }: ModelPlan,
  { fileBytes, refusal }: { readonly fileBytes: number; readonly refusal: string | undefined },
): string | undefined {
  const [version = 1] = metadata
  const isHidden = isPrivate === true || privacy !== undefined
  const isNewer = frozen.length > 0 || sumBits === 32 || privacy?.examples !== undefined
  if (isHidden && (version < hidingVersion || (isNewer && !knowsPlans(metadata))))
    return 'this training hides the updates of your own model; upgrade this worker'
  // Such a worker stops at a refusal, and comes again only after its user has mended it.
  if (version >= workerVersion) return undefined
  if (refusal !== undefined) return `an update of this worker was refused: ${refusal}`
  if (fileBytes <= modelMessageBytesMax) return undefined
  return 'a model of this size travels in pieces; upgrade this worker'
}

export function weightsFor(
  [version = 1]: Uint8Array,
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
