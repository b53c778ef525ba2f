// How a user or a program steers the training of its own model: a deadline, a quorum and values for each round. Unlike
// the other options, each start may change them.

import { copyFile, link, mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CliError, type OptionSpecs, type Output, usageError } from '@myelin/command'
import type { TrainingOptions } from '../../own-model/model-coordinator.ts'
import type { ModelPlan } from '../../own-model/model-events.ts'
import { parseValues, valueParameters } from '../../own-model/round-values.ts'
import type { TaskParameters } from '../../rounds/events.ts'
import { isOwnModel } from './learn-options.ts'
import { ProgramInput } from './program-input.ts'

export const steeringOptions = {
  value: {
    kind: 'text',
    value: 'NAME=VALUE',
    repeats: true,
    describes:
      'For your own model: a value that each task carries. A list, such as rate=[0.1,0.01], has one for each round, and its last one stays.',
  },
  'ask-values': {
    kind: 'flag',
    describes:
      'For your own model: before each round, print a line with the event values-wanted, and read its values as a line of JSON.',
  },
  'keep-rounds': {
    kind: 'text',
    value: 'DIR',
    describes: 'For your own model: keep the weights of each round there as round-N.safetensors.',
  },
} as const satisfies OptionSpecs

export interface Steering {
  readonly waitSeconds?: number | undefined
  readonly quorum?: number | undefined
  /** Each is JSON, so that a number stays as it was written. */
  readonly values?: Readonly<Record<string, readonly string[]>> | undefined
}

export interface ProgramLink {
  readonly isAttached: boolean
  readonly asksValues: boolean
  readonly roundsFolder: string | undefined
}

export interface Steered extends Disposable {
  readonly plan: ModelPlan
  readonly hooks: Pick<
    TrainingOptions,
    'valuesFor' | 'onRound' | 'end' | 'aggregate' | 'doWorkersRestart' | 'firstWorkers'
  >
}

interface SteeringValues {
  readonly model: string | undefined
  readonly value: readonly string[]
  readonly 'ask-values': boolean
  readonly 'keep-rounds': string | undefined
}

/** A start without other options passes `before`, and what it does not give stays as it was. Undefined for another kind of training. */
export function steeringOf(
  given: SteeringValues,
  { wait, quorum }: { readonly wait: number | undefined; readonly quorum: number | undefined },
  before: Steering = {},
): Steering | undefined {
  const hasValues = given.value.length > 0
  if (isOwnModel(given.model))
    return {
      waitSeconds: wait ?? before.waitSeconds,
      quorum: quorum ?? before.quorum,
      values: hasValues ? Object.fromEntries(given.value.map(namedValues)) : before.values,
    }
  const used = hasValues
    ? 'value'
    : (['ask-values', 'keep-rounds'] as const).find((one) => given[one])
  if (used !== undefined) throw usageError(`--${used} needs --model with a .safetensors file`)
  return undefined
}

function namedValues(word: string): [string, readonly string[]] {
  const at = word.indexOf('=')
  if (at < 1) throw usageError(`--value ${JSON.stringify(word.slice(0, 40))} is not NAME=VALUE`)
  const [name, text] = [word.slice(0, at), word.slice(at + 1)]
  let values: readonly unknown[]
  try {
    values = [parseValues(text)].flat()
  } catch {
    if (text.startsWith('[')) throw usageError(`the list of --value ${name} is not JSON`)
    values = [text]
  }
  if (values.length === 0) throw usageError(`the list of --value ${name} is empty`)
  return [name, values.map((value) => JSON.stringify(value))]
}

export async function steer(
  plan: ModelPlan,
  { waitSeconds, quorum, values = {} }: Steering = {},
  program: ProgramLink & {
    readonly home: string
    readonly output: Output
    readonly aggregates: boolean
  },
): Promise<Steered> {
  const { modelCheckpointPath } = await import('../../own-model/model-checkpoint.ts')
  const { isAttached, asksValues, aggregates, roundsFolder, home, output } = program
  const { askingProgram } = await import('./own-aggregation.ts')
  const listed = (round: number): object =>
    Object.fromEntries(
      Object.entries(values).map(([name, all]) => [
        name,
        parseValues(all[Math.min(round, all.length) - 1]!),
      ]),
    )
  for (let round = 1; round <= plan.rounds; round += 1) valueParameters(listed(round))
  const asks = asksValues || aggregates
  const input = isAttached || asks ? new ProgramInput(output, asks) : undefined
  const askValues = (round: number) =>
    input?.ask({ event: 'values-wanted', round }, `the values of round ${round}`)
  const onRound: Steered['hooks']['onRound'] = ({ round }) =>
    keepRound(join(home, modelCheckpointPath), roundsFolder!, round)
  return {
    plan: {
      ...plan,
      ...(quorum && { quorum }),
      ...(waitSeconds && { deadlineMs: 1000 * waitSeconds }),
    },
    hooks: {
      valuesFor: async (round) =>
        ({ ...listed(round), ...(asksValues && (await askValues(round))) }) as TaskParameters,
      ...(roundsFolder !== undefined && { onRound }),
      ...(aggregates && { aggregate: askingProgram(home, input!) }),
      ...(input && { end: input.end }),
    },
    [Symbol.dispose]: () => input?.[Symbol.dispose](),
  }
}

/** A checkpoint is replaced and never changed, so a second name keeps it without a copy. */
async function keepRound(checkpoint: string, folder: string, round: number): Promise<void> {
  const path = join(folder, `round-${round}.safetensors`)
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 })
    await rm(path, { force: true })
    await link(checkpoint, path).catch(() => copyFile(checkpoint, path))
  } catch (cause) {
    const message = `cannot keep round ${round} in ${folder}: ${(cause as Error).message}`
    throw new CliError('CLI_INPUT', message, { cause })
  }
}
