// myelin stage serve: serves some layers of a language model, in a Python process of the agent.

import { basename } from 'node:path'
import { readSize } from '@myelin/base'
import { CliError, numberOption, ownProgram, printableReason, usageError } from '@myelin/command'
import { findPython, pythonEnvironment } from '@myelin/command/python'
import { listedMax } from '../../limits.ts'
import { dtypes, everyRole } from '../../names.ts'
import type { ServedLayers } from '../../stage/stage-process.ts'
import type { StageTerms } from '../agent-stages.ts'
import type { StageCallEvent, Stored } from '../methods.ts'
import { define, keepRunning, type ShareAgent, type ShareContext } from './agent-calls.ts'
import { lostToLaterAgent, surroundingsFor } from './command-surroundings.ts'
import {
  audienceOf,
  openStore,
  printStored,
  repeated,
  requireName,
  storeOption,
  warn,
} from './sharing.ts'
import { findModel } from './stage-model.ts'

const text = (value: string, describes: string) => ({ kind: 'text', value, describes }) as const

export const stageServe = define({
  name: 'stage serve',
  isService: true,
  runsAgent: true,
  summary: 'Serve some layers of a language model to peers.',
  details: [
    'It needs Python with the packages myelin, torch and transformers, and prints one line when peers can call it. They use it with load_model of myelin.language_models. A process that dies is started again.',
    'It lasts until you stop this command, also over a restart of the agent. If the agent is not running, it runs inside this command. With --store, the command ends when the layers have loaded, and the agent keeps the stage for good; see "myelin share".',
  ],
  options: {
    layers: text('FIRST-LAST', 'Such as 0-9, with both ends (default: all layers).'),
    dtype: text('TYPE', `One of ${dtypes.join(', ')}.`),
    device: text('DEVICE', 'A device of PyTorch, such as cuda:0 (default: cpu).'),
    revision: text('REVISION', 'A branch, tag or commit on Hugging Face.'),
    threads: text('N', 'Threads that compute (default: as PyTorch chooses).'),
    memory: text('SIZE', 'For the caches and activations of all callers (default: 4GiB).'),
    to: repeated('AGENT', 'A peer that may use it (default: all whose roles permit it).'),
    as: text('NAME', 'Its name in "myelin share" (default: the model and its layers).'),
    python: text('PROGRAM', "The interpreter (default: the wheel's own, or python3)."),
    env: repeated('NAME[=VALUE]', 'A further variable for Python; without a value, your own.'),
    store: storeOption,
  },
  operands: { model: { describes: 'Its name on Hugging Face, or a folder.' } },
  examples: [
    'myelin stage serve HuggingFaceTB/SmolLM2-135M-Instruct --layers 0-9',
    'myelin stage serve HuggingFaceTB/SmolLM2-135M-Instruct --layers 10-29 --to bob --store',
  ],
  run: async (context) => {
    const { options, operands, environment } = context
    const { dtype, device, revision } = options
    if (dtype !== undefined && !dtypes.some((one) => one === dtype))
      throw usageError(`--dtype must be one of ${dtypes.join(', ')}`)
    const layers = layersOf(options.layers)
    const model = findModel(operands.model, environment)
    const terms: StageTerms = {
      name: requireName(options.as ?? nameOf(model, layers)),
      peers: options.to,
      roles: options.to.length === 0 ? [everyRole] : [],
      model,
      layers,
      dtype,
      device,
      revision,
      threads: numberOption('threads', options.threads, { min: 1, max: listedMax }),
      memoryBytesMax: memoryOf(options.memory),
      environment: pythonEnvironment(environment, options.env),
      python: await findPython(options.python, environment),
    }
    await (options.store ? storeStage : keepServing)(context, terms)
    return 0
  },
})

async function keepServing(context: ShareContext, terms: StageTerms): Promise<void> {
  const { output } = context
  let { peers } = terms
  await keepRunning(context, async (agent) => {
    for await (const event of follow(agent, { ...terms, peers }, context)) {
      // After a restart, a name could lead to another agent.
      if (event.event === 'starting') peers = event.peers
      if (event.event === 'serving')
        output.record({ ...event, peers }, () =>
          printableReason(`serving ${servedText(event)} for ${audienceOf({ peers }, terms)}`),
        )
      if (event.event === 'failed')
        output.record(event, () => `failed: ${printableReason(event.text)}; starting it again`)
    }
  })
}

async function storeStage(context: ShareContext, terms: StageTerms): Promise<void> {
  await using agent = await openStore(context)
  const { program, words } = ownProgram()
  const params = {
    ...terms,
    store: true,
    ...(!agent.isDaemon && { ownCommand: [program, ...words] }),
  }
  let stored: Stored | undefined
  const warnings = agent.isDaemon ? [] : lostToLaterAgent('share-stage')
  warn(context.output, warnings)
  for await (const event of follow(agent, params, context)) {
    if (event.event === 'starting') warnings.push(...event.warnings)
    if (event.event === 'stored') stored = event
  }
  if (stored === undefined) throw new CliError('CLI_RUNNING', 'the stage has not been stored')
  printStored(context.output, { ...stored, warnings }, `for ${audienceOf(stored, terms)}`)
}

/** Prints warnings, and what Python prints, to the standard error. */
async function* follow(
  agent: ShareAgent,
  params: StageTerms,
  { output, signal }: ShareContext,
): AsyncGenerator<StageCallEvent> {
  const all = { ...params, ...surroundingsFor('share-stage') }
  const events = await agent.follow('share-stage', all as never, signal)
  for await (const event of events) {
    if (event.event === 'log') output.note(printableReason(event.text))
    if (event.event === 'starting') {
      warn(output, event.warnings)
      output.progress('loading the layers; the first start downloads them')
    }
    yield event
  }
}

function layersOf(written: string | undefined): StageTerms['layers'] {
  if (written === undefined) return undefined
  const [, from, to = from] = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(written) ?? []
  const [first, last] = [Number(from), Number(to)]
  if (first <= last) return { first, last }
  throw usageError('write --layers as FIRST-LAST, such as 0-9 for the first ten')
}

function memoryOf(written: string | undefined): number | undefined {
  if (written === undefined) return undefined
  const bytes = readSize(written)
  if (bytes) return bytes
  throw usageError('write --memory as a size with its unit, such as 2GB')
}

function nameOf(model: string, layers: StageTerms['layers']): string {
  const base = basename(model)
    .replace(/[^\w.-]+/g, '-')
    .replace(/^[_.-]+/, '')
  return `${base.slice(0, 52) || 'model'}${layers ? `-${layers.first}-${layers.last}` : ''}`
}

function servedText({ model, first, last, layerCount, dtype, device }: ServedLayers): string {
  return `layers ${first}-${last} of ${model} (${layerCount} in all) as ${dtype} on ${device}`
}
