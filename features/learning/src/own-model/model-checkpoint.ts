// The state of a training between two rounds: the weights as a safetensors file, which has the results of the
// rounds among its texts. So the checkpoint is also the file that a user takes away.

import type { Logger, Store } from '@myelin/base'
import {
  decodeSafetensors,
  encodeSafetensors,
  safetensorsMetadata,
} from '../tensors/safetensors.ts'
import { isMetric } from './metric-means.ts'
import { differenceOf, type Tensors } from './model.ts'
import type { ModelRound } from './model-events.ts'

/** Where the checkpoint lies in a store. */
export const modelCheckpointPath = 'model.safetensors'

const roundsKey = 'myelin.rounds'

export async function saveModel(
  store: Store,
  tensors: Tensors,
  rounds: readonly ModelRound[],
): Promise<void> {
  const metadata = { format: 'pt', [roundsKey]: JSON.stringify(rounds) }
  await store.put(modelCheckpointPath, encodeSafetensors(Object.fromEntries(tensors), metadata))
}

/** Resolves to undefined if there is no checkpoint of a model with these tensors. */
export async function loadModel(
  store: Store,
  first: Tensors,
  logger?: Logger,
): Promise<{ readonly tensors: Tensors; readonly rounds: readonly ModelRound[] } | undefined> {
  const file = await store.get(modelCheckpointPath)
  if (file === undefined) return undefined
  const weights = decodeSafetensors(file)
  const text = safetensorsMetadata(file)[roundsKey]
  if (!weights.ok || text === undefined) return undefined
  if (differenceOf(weights.value, first) !== undefined) return undefined
  const rounds = (JSON.parse(text) as ModelRound[]).map((result) => {
    const all = Object.entries(result.metrics)
    const usable = all.filter(([, value]) => isMetric(value))
    if (usable.length < all.length) logger?.log('warn', 'metric-skipped', { round: result.round })
    return { ...result, metrics: Object.fromEntries(usable) }
  })
  return { tensors: weights.value, rounds }
}
