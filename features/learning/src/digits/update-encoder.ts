// How a worker writes its update: as weights, as a compressed change, or in two halves for two servers. The
// task says which.

import type { NeuralUpdate } from '@myelin/wire'
import type { ErrorFeedback } from '../compression/error-feedback.ts'
import { weightsToBytes } from '../federated.ts'
import type { TaskParameters } from '../rounds/events.ts'
import { halvedEncoding } from '../two-servers/messages.ts'
import { protectChange, type UploadParts } from '../two-servers/upload.ts'
import type { TrainedTask } from './shard-trainer.ts'

/** What the encoder needs of a worker. */
export interface UpdateEncoderParts extends UploadParts {
  readonly feedback: ErrorFeedback
}

/** The fields of a `neural-update` that depend on the encoding. */
export interface EncodedUpdate extends Pick<NeuralUpdate, 'kind' | 'encoding' | 'data'> {
  /** Call it when the update has counted. */
  confirm?(): void
}

/** Encodes the update as the task asks. */
export async function encodeUpdate(
  { task, before, update }: TrainedTask,
  { upload }: TaskParameters,
  { feedback, random, secondServer, gpu }: UpdateEncoderParts,
): Promise<EncodedUpdate> {
  const { weights: after } = update
  if (typeof upload === 'string') {
    const change = after.map((weight, at) => weight - before[at]!)
    const data = await protectChange(change, upload, { random, secondServer, gpu })
    return { kind: 'delta', encoding: halvedEncoding, data }
  }
  const { compression, shape, model } = task
  if (compression === undefined) return { kind: 'weights', data: weightsToBytes(after) }
  const { bytes, confirm } = feedback.compress(compression, { before, after, shape, model })
  return { kind: 'delta', encoding: compression, data: bytes, confirm }
}
