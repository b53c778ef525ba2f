// The state of a training between two rounds: the weights as a safetensors file, which has the results of the
// rounds and the places of the workers among its texts. So the checkpoint is also the file that a user takes away.

import type { Logger, Store } from '@myelin/base'
import type { Member } from '../rounds/roster.ts'
import { decodeSafetensors, safetensorsMetadata, safetensorsParts } from '../tensors/safetensors.ts'
import type { GlobalModel } from './global-model.ts'
import { isMetric } from './metric-means.ts'
import { differenceOf, type Tensors } from './model.ts'
import type { ModelRound } from './model-events.ts'

/** Where the checkpoint lies in a store. */
export const modelCheckpointPath = 'model.safetensors'

const roundsKey = 'myelin.rounds'
const workersKey = 'myelin.workers'
const unitKey = 'myelin.sum-unit'

interface Progress {
  readonly rounds: readonly ModelRound[]
  /** Earlier versions have stored none. */
  readonly members: readonly Member[]
  /** That of the next sum of 32 bits. */
  readonly sumUnit?: number | undefined
}

/** With `putParts`, a checkpoint needs no copy of the weights. It must not keep the parts. */
export interface CheckpointStore extends Store {
  putParts?(key: string, parts: readonly Uint8Array[]): Promise<void>
}

export async function saveModel(
  store: CheckpointStore,
  model: GlobalModel,
  { rounds, members, sumUnit }: Progress,
): Promise<void> {
  const workers = JSON.stringify(
    members.map(({ agent, name, tookMs }) => ({ agent, name, tookMs })),
  )
  const metadata = {
    format: 'pt',
    [roundsKey]: JSON.stringify(rounds),
    [workersKey]: workers,
    ...(sumUnit && { [unitKey]: String(sumUnit) }),
  }
  if (store.putParts === undefined)
    return await store.put(modelCheckpointPath, await model.encode(metadata))
  const parts = safetensorsParts(Object.fromEntries(model.tensors), metadata)
  await store.putParts(modelCheckpointPath, parts)
}

/** Resolves to undefined if there is no checkpoint of a model with these tensors. */
export async function loadModel(
  store: Store,
  first: Tensors,
  logger?: Logger,
): Promise<(Progress & { readonly tensors: Tensors }) | undefined> {
  const file = await store.get(modelCheckpointPath)
  if (file === undefined) return undefined
  const weights = decodeSafetensors(file)
  const {
    [roundsKey]: text,
    [workersKey]: workers = '[]',
    [unitKey]: unit,
  } = safetensorsMetadata(file)
  if (!weights.ok || text === undefined) return undefined
  if (differenceOf(weights.value, first) !== undefined) return undefined
  const rounds = (JSON.parse(text) as ModelRound[]).map((result) => {
    const all = Object.entries(result.metrics)
    const usable = all.filter(([, value]) => isMetric(value))
    if (usable.length < all.length) logger?.log('warn', 'metric-skipped', { round: result.round })
    return { ...result, metrics: Object.fromEntries(usable) }
  })
  return {
    tensors: weights.value,
    rounds,
    members: JSON.parse(workers),
    sumUnit: Number(unit) || undefined,
  }
}
