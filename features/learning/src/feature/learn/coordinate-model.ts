// Coordinates the training of a user's own model, for which programs in other languages work.

import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CliError, tellingStop } from '@myelin/command'
import type { ModelPlan } from '../../own-model/model-events.ts'
import type { TrainingHost } from '../host.ts'
import {
  type CoordinatorOptions,
  openCoordinator,
  whatStays,
} from '../swarm/coordinate-training.ts'
import type { TrainingLine } from './training-record.ts'

const firstName = 'first.safetensors'

export interface ModelTrainingOptions extends CoordinatorOptions {
  readonly home: string
  /** The file with the first weights. */
  readonly model: string
  readonly plan: ModelPlan
}

interface ModelTrainingParts {
  readonly host: TrainingHost
  readonly say: (line: TrainingLine) => void
  readonly note: (text: string) => void
  readonly signal: AbortSignal
}

export async function coordinateModel(
  options: ModelTrainingOptions,
  { host, say, note, signal }: ModelTrainingParts,
): Promise<void> {
  const [{ fileStore, systemClock, systemRandom, writeFileAtomic }, { runModelCoordinator }] =
    await Promise.all([import('@myelin/base/system'), import('../../index.ts')])
  const { home } = options
  // The folder has a copy of the first weights, because their file may be gone at a restart.
  const copy = join(home, firstName)
  const file = await readFile(existsSync(copy) ? copy : options.model).catch((cause: Error) => {
    throw new CliError('CLI_INPUT', `cannot read ${options.model}: ${cause.message}`, { cause })
  })
  const named = existsSync(copy) ? await readFile(options.model).catch(() => file) : file
  if (!named.equals(file))
    note(
      `${options.model} has changed, but the training goes on from its stored weights; to begin anew, name another folder with --home`,
    )
  const model = await readModel(options.model, file)
  const plan = await withStatedTies(options.plan, options.model, file)
  using _lock = (await import('../training-folder.ts')).lockTraining(home)
  await using agent = await openCoordinator(options, { host, members: plan.workers, say })
  if (!existsSync(copy)) await writeFileAtomic(copy, file)
  const training = runModelCoordinator({
    agent,
    plan,
    model,
    signal,
    clock: systemClock,
    random: systemRandom,
    logger: await host.stderrLogger(),
    store: fileStore(home),
    onEvent: (swarm) => say({ event: 'swarm', swarm }),
  })
  await tellingStop(training, whatStays(home))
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

async function readModel(path: string, bytes: Uint8Array) {
  const { modelFromFile } = await import('../../index.ts')
  const model = modelFromFile(bytes)
  if (model.ok) return model.value
  const mend = 'save it with safetensors, without NaN, and with at most 250,000,000 weights'
  throw new CliError('CLI_INPUT', `${path} is not a usable model (${model.fault}); ${mend}`)
}
