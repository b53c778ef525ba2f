// myelin stage serve and myelin stage chat: serve a language model, in a Python process of the agent.

import { basename } from 'node:path'
import { readSize } from '@myelin/base'
import {
  CliError,
  numberOption,
  type OptionValues,
  ownProgram,
  printableReason,
  usageError,
} from '@myelin/command'
import { findPython, pythonEnvironment } from '@myelin/command/python'
import { listedMax } from '../../limits.ts'
import { dtypes, everyRole } from '../../names.ts'
import type { ChatTerms, Served } from '../../stage/stage-process.ts'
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
import { findAdapters, findModel } from './stage-model.ts'

const text = (value: string, describes: string) => ({ kind: 'text', value, describes }) as const

const stageOptions = {
  layers: text('FIRST-LAST', 'Such as 0-9, with both ends (default: by its memory).'),
  'weight-memory': text('SIZE', 'For its layers (default: three quarters of the free memory).'),
  memory: text('SIZE', 'For the caches and activations of all callers (default: up to 4GiB).'),
  dtype: text(
    'TYPE',
    `One of ${dtypes.join(', ')} (default: the model's), the same on all machines.`,
  ),
  bits: text('8|4', 'Quantise the weights. All machines of a model need the same.'),
  device: text('DEVICE', 'Such as cpu or cuda:1 (default: the accelerator, if there is one).'),
  revision: text('REVISION', 'A branch, tag or commit on Hugging Face.'),
  threads: text('N', 'Threads that compute (default: as PyTorch chooses).'),
  to: repeated('AGENT', 'A peer that may use its layers (default: all whose roles permit it).'),
  as: text('NAME', 'Its name in "myelin share" (default: the model and its layers).'),
  python: text('PROGRAM', "The interpreter (default: the wheel's own, or python3)."),
  env: repeated('NAME[=VALUE]', 'A further variable for Python; without a value, your own.'),
  store: storeOption,
} as const
const operands = { model: { describes: 'Its name on Hugging Face, or a folder.' } }
const lifetime =
  'A process that dies is started again. It lasts until you stop this command, also over a restart of the agent. If the agent is not running, it runs inside this command. With --store, the command ends when it serves, and the agent keeps it for good; see "myelin share".'

export const stageServe = define({
  name: 'stage serve',
  isService: true,
  runsAgent: true,
  summary: 'Offer this machine for the layers of a language model.',
  details: [
    'It serves all layers if they fit. Otherwise it takes those that other machines lack, and moves when machines come and go. It prints a line each time. Peers use the layers with "myelin stage chat", or with load_model in Python.',
    'It needs Python with the package myelin and its extra language-models.',
    lifetime,
  ],
  options: stageOptions,
  operands,
  examples: [
    'myelin stage serve HuggingFaceTB/SmolLM2-135M-Instruct',
    'myelin stage serve HuggingFaceTB/SmolLM2-135M-Instruct --layers 10-29 --to bob --store',
  ],
  run: (context) => serve(context, context.options, context.operands.model),
})

export const stageChat = define({
  name: 'stage chat',
  isService: true,
  runsAgent: true,
  summary: "Serve a language model by OpenAI's chat API, over the stages of all machines.",
  details: [
    'It also offers this machine, as "myelin stage serve" does, unless you give --layers none.',
    'The API listens on loopback, and each request needs a key. Yours is in the file chat-owner.key of the home; others get one from "myelin stage key".',
    lifetime,
  ],
  options: {
    port: text('PORT', 'The port of the API (default: 8000).'),
    adapter: repeated('NAME=FOLDER', 'Also serve the model with this LoRA adapter, as NAME.'),
    ...stageOptions,
  },
  operands,
  examples: [
    'myelin stage chat HuggingFaceTB/SmolLM2-135M-Instruct',
    'myelin stage chat HuggingFaceTB/SmolLM2-135M-Instruct --layers none --adapter legal=adapter --store',
  ],
  run: (context) => {
    const { options, environment } = context
    const port = numberOption('port', options.port, { min: 0, max: 65_535 }) ?? 8000
    const adapters = findAdapters(options.adapter, environment)
    const chat = { port, adapters, hasNoLayers: options.layers === 'none' }
    return serve(context, options, context.operands.model, chat)
  },
})

async function serve(
  context: ShareContext,
  options: OptionValues<typeof stageOptions>,
  written: string,
  chat?: ChatTerms,
): Promise<0> {
  const { environment } = context
  const { dtype, device, revision } = options
  if (dtype !== undefined && !dtypes.some((one) => one === dtype))
    throw usageError(`--dtype must be one of ${dtypes.join(', ')}`)
  if (options.layers !== undefined && options['weight-memory'] !== undefined)
    throw usageError('give either --layers or --weight-memory')
  const layers = chat?.hasNoLayers ? undefined : layersOf(options.layers)
  const model = findModel(written, environment)
  const terms: StageTerms = {
    name: requireName(options.as ?? nameOf(model, layers, chat)),
    peers: options.to,
    roles: options.to.length === 0 ? [everyRole] : [],
    model,
    layers,
    dtype,
    bits: bitsOf(options.bits),
    device,
    revision,
    threads: numberOption('threads', options.threads, { min: 1, max: listedMax }),
    memoryBytesMax: sizeOf('memory', options.memory),
    weightBytesMax: sizeOf('weight-memory', options['weight-memory']),
    chat,
    environment: pythonEnvironment(environment, options.env),
    python: await findPython(options.python, environment),
  }
  await (options.store ? storeStage : keepServing)(context, terms)
  return 0
}

async function keepServing(context: ShareContext, terms: StageTerms): Promise<void> {
  const { output } = context
  let { peers } = terms
  await keepRunning(context, async (agent) => {
    for await (const event of follow(agent, { ...terms, peers }, context)) {
      // After a restart, a name could lead to another agent.
      if (event.event === 'starting') peers = event.peers
      if (event.event === 'serving')
        output.record({ ...event, peers }, () =>
          [
            ...(event.model === undefined
              ? []
              : [printableReason(`${layersLine(event)} for ${audienceOf({ peers }, terms)}`)]),
            ...chatLines(event),
          ].join('\n'),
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
  let served: Served = {}
  const warnings = agent.isDaemon ? [] : lostToLaterAgent('share-stage')
  warn(context.output, warnings)
  for await (const event of follow(agent, params, context)) {
    if (event.event === 'starting') warnings.push(...event.warnings)
    if (event.event === 'serving') served = event
    if (event.event === 'stored') stored = event
  }
  if (stored === undefined) throw new CliError('CLI_RUNNING', 'the stage has not been stored')
  printStored(context.output, { ...stored, warnings }, `for ${audienceOf(stored, terms)}`)
  for (const line of chatLines(served)) context.output.note(line)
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
      output.progress('loading the model; the first start downloads its files')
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

function bitsOf(written: string | undefined): StageTerms['bits'] {
  if (written === undefined) return undefined
  if (written === '8' || written === '4') return written === '8' ? 8 : 4
  throw usageError('--bits must be 8 or 4')
}

function sizeOf(option: string, written: string | undefined): number | undefined {
  if (written === undefined) return undefined
  const bytes = readSize(written)
  if (bytes) return bytes
  throw usageError(`write --${option} as a size with its unit, such as 2GB`)
}

function nameOf(model: string, layers: StageTerms['layers'], chat: ChatTerms | undefined): string {
  const base = basename(model)
    .replace(/[^\w.-]+/g, '-')
    .replace(/^[_.-]+/, '')
  const ending = layers ? `-${layers.first}-${layers.last}` : chat?.hasNoLayers ? '-chat' : ''
  return `${base.slice(0, 52) || 'model'}${ending}`
}

function layersLine({ model, first, last, layerCount, dtype, device }: Served): string {
  return `serving layers ${first}-${last} of ${model} (${layerCount} in all) as ${dtype} on ${device}`
}

function chatLines({ url, models = [], keyFile }: Served): string[] {
  if (url === undefined) return []
  return [printableReason(`chat API at ${url} for ${models.join(', ')}; your key is in ${keyFile}`)]
}
