// Coordinates the training of a user's own model, for which programs in other languages work.

import { createReadStream, existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { mib } from '@myelin/base'
import { CliError, tellingStop } from '@myelin/command'
import { publicKeyOf } from '@myelin/identity'
import { modelWeightsMax } from '../../limits.ts'
import type { CheckpointStore } from '../../own-model/model-checkpoint.ts'
import type { ModelPlan } from '../../own-model/model-events.ts'
import type { OnTurn } from '../../rounds/events.ts'
import type { TrainingAgent, TrainingHost } from '../host.ts'
import {
  type CoordinatorOptions,
  openCoordinator,
  whatStays,
} from '../swarm/coordinate-training.ts'
import { withStandbys } from '../swarm/coordinators.ts'
import type { TrainingLine } from '../swarm/events.ts'
import { frozenNames } from './model-options.ts'
import type { Steered } from './steering.ts'

const firstName = 'first.safetensors'
/** Garbage takes a quarter of this. */
const spareBytes = 160 * mib

export interface ModelTrainingOptions extends CoordinatorOptions {
  readonly home: string
  /** The file with the first weights. */
  readonly model: string
  /** The values of `--frozen`. */
  readonly frozen: readonly string[] | undefined
  readonly steered: Steered
  /** The training begins when this has resolved, which may take days. */
  readonly gather?: (agent: TrainingAgent) => Promise<void>
}

interface ModelTrainingParts {
  readonly host: TrainingHost
  readonly say: (line: TrainingLine) => void
  readonly onTurn: OnTurn
  readonly note: (text: string) => void
  readonly signal: AbortSignal
}

export async function coordinateModel(
  options: ModelTrainingOptions,
  { host, say, onTurn, note, signal }: ModelTrainingParts,
): Promise<void> {
  const [
    { fileStore, garbageCollector, systemClock, systemRandom, writeFileAtomic },
    { trainModel },
  ] = await Promise.all([
    import('@myelin/base/system'),
    import('../../own-model/model-coordinator.ts'),
  ])
  const { home, steered } = options
  const first = await readFirst(options, note)
  using _lock = (await import('../training-folder.ts')).lockTraining(home)
  const { plan, model } = first
  await using agent = await openCoordinator(options, { host, members: plan.workers, say })
  if (first.unstored !== undefined) await writeFileAtomic(join(home, firstName), first.unstored)
  first.unstored = undefined
  await options.gather?.(agent)
  // The file would otherwise stay in memory beside the model for a round or more.
  garbageCollector()?.()
  using _room = await host.keepHeapRoomy(process.memoryUsage.rss() + spareBytes)
  const store: CheckpointStore = {
    ...fileStore(home),
    putParts: (key, parts) => writeFileAtomic(join(home, key), parts),
  }
  const logger = await host.stderrLogger()
  await withStandbys(options.role, { agent, say, logger, signal }, (cluster) => {
    const training = trainModel(
      {
        ...steered.hooks,
        agent,
        plan,
        signal,
        clock: systemClock,
        random: systemRandom,
        logger,
        store,
        cluster,
        signer: { publicKey: publicKeyOf(agent.id), sign: agent.security.sign },
        folder: home,
        onTurn,
        onEvent: (swarm) => say({ event: 'swarm', swarm }),
      },
      model,
    )
    return tellingStop(training, whatStays(home))
  })
}

/** The folder has a copy of the first weights, because their file may be gone at a restart. `unstored` is for that copy. */
async function readFirst(options: ModelTrainingOptions, note: ModelTrainingParts['note']) {
  const [{ tensorsFromFile }, { GlobalModel }, { checkPlan }, { systemRandom }] = await Promise.all(
    [
      import('../../own-model/model.ts'),
      import('../../own-model/global-model.ts'),
      import('../../own-model/model-plan.ts'),
      import('@myelin/base/system'),
    ],
  )
  const { model: path, home } = options
  const copy = join(home, firstName)
  const isStored = existsSync(copy)
  const file = await readFile(isStored ? copy : path).catch((cause: Error) => {
    throw new CliError('CLI_INPUT', `cannot read ${path}: ${cause.message}`, { cause })
  })
  if (isStored && (await differs(path, file)))
    note(
      `${path} has changed, but the training goes on from its stored weights; to begin anew, name another folder with --home`,
    )
  const tensors = tensorsFromFile(file)
  if (!tensors.ok) {
    const most = modelWeightsMax.toLocaleString('en')
    const mend = `save it with safetensors, without NaN, and with at most ${most} weights`
    throw new CliError('CLI_INPUT', `${path} is not a usable model (${tensors.fault}); ${mend}`)
  }
  const { frozenIn } = await import('../../own-model/frozen.ts')
  const named = frozenNames(options.frozen ?? [], [...tensors.value.keys()])
  const frozen = [...new Set([...frozenIn(file), ...named])]
  const plan = await withStatedTies({ ...options.steered.plan, frozen }, path, file)
  checkPlan(plan, tensors.value, systemRandom)
  // A refusal has to come before anything is stored, or any owner is asked.
  if (!isStored) (await import('../../own-model/noise-check.ts')).checkNoise(plan, tensors.value)
  return {
    plan,
    model: new GlobalModel(tensors.value, plan),
    unstored: isStored ? undefined : file,
  }
}

/** A file that cannot be read does not differ. */
async function differs(path: string, file: Buffer): Promise<boolean> {
  let at = 0
  try {
    for await (const chunk of createReadStream(path, { highWaterMark: mib })) {
      if (!file.subarray(at, at + chunk.length).equals(chunk)) return true
      at += chunk.length
    }
  } catch {
    return false
  }
  return at < file.length
}

/** The file names its tied tensors in its metadata, so they outlast a restart with its copy. */
async function withStatedTies(plan: ModelPlan, path: string, file: Uint8Array): Promise<ModelPlan> {
  const { safetensorsMetadata } = await import('../../tensors/safetensors.ts')
  const ties = safetensorsMetadata(file)['myelin.ties']
  try {
    return ties === undefined ? plan : { ...plan, ties: JSON.parse(ties) }
  } catch (cause) {
    const message = `"myelin.ties" in the metadata of ${path} is not JSON; write it as [["a", "b"]]`
    throw new CliError('CLI_INPUT', message, { cause })
  }
}
