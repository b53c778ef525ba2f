// The state of a training between two rounds: the weights as a safetensors file, which has the results of the
// rounds and the places of the workers among its texts. So the checkpoint is also the file that a user takes away,
// so the names and figures of single workers are in another one.

import { type Logger, type Store, utf8Decode, utf8Encode } from '@myelin/base'
import type { Member } from '../rounds/roster.ts'
import { decodeSafetensors, safetensorsMetadata, safetensorsParts } from '../tensors/safetensors.ts'
import type { GlobalModel } from './global-model.ts'
import { isMetric } from './metric-means.ts'
import { differenceOf, type Tensors } from './model.ts'
import type { ModelRound } from './model-events.ts'
import type { LastSum } from './narrow-sum.ts'

/** Where the checkpoint lies in a store. */
export const modelCheckpointPath = 'model.safetensors'

const sitesPath = 'myelin-site-figures.json'
/** The keys of a checkpoint in a store. */
export const modelCheckpointKeys: readonly string[] = [modelCheckpointPath, sitesPath]
const roundsKey = 'myelin.rounds'
const workersKey = 'myelin.workers'
const sumKey = 'myelin.last-sum'

interface Progress {
  readonly rounds: readonly ModelRound[]
  /** Earlier versions have stored none. */
  readonly members: readonly Member[]
  readonly lastSum?: LastSum | undefined
}

/** With `putParts`, a checkpoint needs no copy of the weights. It must not keep the parts. */
export interface CheckpointStore extends Store {
  putParts?(key: string, parts: readonly Uint8Array[]): Promise<void>
}

export async function saveModel(
  store: CheckpointStore,
  model: GlobalModel,
  { rounds, members, lastSum }: Progress,
): Promise<void> {
  const workers = JSON.stringify(members.map(({ agent, tookMs }) => ({ agent, tookMs })))
  const metadata = {
    format: 'pt',
    [roundsKey]: JSON.stringify(rounds.map(({ sites: _, ...means }) => means)),
    [workersKey]: workers,
    ...(lastSum && { [sumKey]: JSON.stringify(lastSum) }),
  }
  const sites = rounds.flatMap(({ round, sites }) => (sites ? [[round, sites]] : []))
  if (sites.length > 0) await store.put(sitesPath, utf8Encode(JSON.stringify(sites)))
  // An earlier training may have left its own.
  else if (rounds.length === 1) await store.delete(sitesPath)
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
    [sumKey]: sum,
  } = safetensorsMetadata(file)
  if (!weights.ok || text === undefined) return undefined
  if (differenceOf(weights.value, first) !== undefined) return undefined
  const sitesOf = await loadSites(store)
  const rounds = (JSON.parse(text) as ModelRound[]).map((result) => {
    const all = Object.entries(result.metrics)
    const usable = all.filter(([, value]) => isMetric(value))
    if (usable.length < all.length) logger?.log('warn', 'metric-skipped', { round: result.round })
    const sites = sitesOf.get(result.round)
    return { ...result, metrics: Object.fromEntries(usable), ...(sites && { sites }) }
  })
  return {
    tensors: weights.value,
    rounds,
    members: JSON.parse(workers),
    lastSum: sum === undefined ? undefined : JSON.parse(sum),
  }
}

/** A training can go on without them. */
async function loadSites(store: Store): Promise<ReadonlyMap<number, ModelRound['sites']>> {
  const bytes = await store.get(sitesPath)
  try {
    return new Map(bytes && JSON.parse(utf8Decode(bytes) ?? ''))
  } catch {
    return new Map()
  }
}
