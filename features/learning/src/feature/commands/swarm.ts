// myelin swarm: trains a network with a coordinator and workers, each in a process of its own on this machine. They
// talk over encrypted sessions.

import { resolve } from 'node:path'
import {
  alignColumns,
  type DefineCommand,
  defineCommand,
  tellingStop,
  usageError,
} from '@myelin/command'
import type { TrainingHost } from '../host.ts'
import { percentiles } from '../swarm/events.ts'
import { discoveryOf, discoveryOption } from '../swarm/mesh-options.ts'
import type { SwarmReport } from '../swarm/supervisor.ts'
import { planOf, trainingOptions, trainingWords } from '../swarm/training-options.ts'
import { type SwarmTransport, swarmTransports } from '../swarm/transports.ts'
import { isOnTables, tableTrainingOptions } from '../tables/table-plan.ts'

const define: DefineCommand<TrainingHost> = defineCommand

/** They show what a training of digits withstands. */
const digitsOnly = [
  'transport',
  'discovery',
  'kill-worker',
  'reverse-worker',
  'restart-coordinator',
  'kill-coordinator',
] as const

export const swarm = define({
  name: 'swarm',
  summary: 'Run a training swarm: federated learning in local processes.',
  details: [
    'A coordinator hands out parts of the data. Workers join with one-time tokens, train a network, by default a 784-200-10 perceptron, and send their weights back over post-quantum encrypted sessions. The coordinator averages the weights, weighted by the number of examples, and measures the result on digits that are not in the training data.',
  ],
  options: {
    ...trainingOptions,
    ...tableTrainingOptions,
    report: {
      kind: 'text',
      value: 'FILE',
      describes: 'File for the report of a training on a table, as a web page.',
    },
    dashboard: {
      kind: 'flag',
      describes:
        'Show the training live in your browser. The command then goes on after the result, until you press Ctrl-C.',
    },
    transport: {
      kind: 'text',
      value: 'NAME',
      values: swarmTransports,
      describes: 'Transport of the sessions: tcp (default), websocket, quic, ipc or shm.',
    },
    ...discoveryOption,
    gpu: {
      kind: 'flag',
      describes:
        'With --two-servers, let workers compute their proofs on a GPU if it is measured to be faster.',
    },
    'kill-worker': {
      kind: 'flag',
      describes:
        'Kill one worker in the middle of a task, to see that the training still finishes.',
    },
    'reverse-worker': {
      kind: 'flag',
      describes: 'Let one worker send reversed updates. Compare --average median with the mean.',
    },
    'restart-coordinator': {
      kind: 'flag',
      describes: 'Kill the coordinator in the middle of a round, to see that it resumes.',
    },
    'kill-coordinator': {
      kind: 'flag',
      describes:
        'Start three coordinators and kill the one that leads, to see that another takes over.',
    },
  },
  examples: [
    'myelin swarm',
    'myelin swarm --dashboard',
    'myelin swarm --data table.csv --target price --save model.safetensors',
    'myelin swarm --agents 3 --transport ipc --kill-worker',
    'myelin swarm --private --kill-worker',
    'myelin swarm --model convolution --strategy fedbuff',
    'myelin swarm --epsilon 8',
    'myelin swarm --average median --reverse-worker',
    'myelin swarm --discovery mdns',
    'myelin swarm --data ./mnist --save digits.safetensors',
  ],
  run: async ({ host, options, output, signal }) => {
    if (options.gpu && !options['two-servers'])
      throw usageError(
        '--gpu computes only the proofs of --two-servers; add that option or leave out --gpu',
      )
    await using live = options.dashboard
      ? new (await import('../dashboard/live-dashboard.ts')).LiveDashboard(host, output, options)
      : undefined
    if (isOnTables(options)) {
      const other = digitsOnly.find((name) => options[name])
      if (other !== undefined)
        throw usageError(`--${other} does not work with tables; leave it out`)
      const { swarmOnTable } = await import('../tables/swarm-tables.ts')
      await swarmOnTable(options, { host, output, signal }, live?.record)
      await live?.stay(signal)
      return 0
    }
    if (options.report !== undefined) throw usageError('--report needs a table and --target')
    const transport = transportOf(options.transport)
    const discovery = discoveryOf(options.discovery)
    const data = options.data === undefined ? undefined : resolve(options.data)
    const save = options.save === undefined ? undefined : resolve(options.save)
    const training = { ...options, data, save }
    const filesCount =
      data === undefined
        ? undefined
        : (await import('../swarm/idx-data.ts')).readIdx(data, 'train').count
    const plan = await planOf(training, filesCount, options['kill-worker'] ? 1 : 0)
    if (options['kill-worker'] && plan.workers < 2)
      throw usageError('--kill-worker needs --agents 2 or more, so that a worker is left')
    if (options['kill-coordinator'] && options['restart-coordinator'])
      throw usageError('give --kill-coordinator or --restart-coordinator, not both')
    if (options['kill-coordinator'] && discovery !== undefined)
      throw usageError('coordinators that stand by need tokens; leave out --discovery')
    if (options['two-servers'] && (options['kill-coordinator'] || discovery !== undefined))
      throw usageError('--two-servers needs one coordinator and tokens; leave out the other option')
    const [{ superviseSwarm }, { plainView, terminalView }] = await Promise.all([
      import('../swarm/supervisor.ts'),
      import('../swarm/view.ts'),
    ])
    const folder = await live?.open({ rounds: plan.rounds, wanted: plan.workers })
    const startedMs = performance.now()
    const isTerminal = process.stderr.isTTY === true && !output.isJson
    const supervised = superviseSwarm({
      agents: plan.workers,
      rounds: plan.rounds,
      transport,
      discovery,
      trainingWords: [...trainingWords(training), ...(folder ? ['--record', folder] : [])],
      data,
      isPrivate: options.private,
      hasSecondServer: options['two-servers'],
      triesGpu: options.gpu,
      reverseWorker: options['reverse-worker'],
      killWorker: options['kill-worker'],
      restartCoordinator: options['restart-coordinator'],
      killCoordinator: options['kill-coordinator'],
      view: isTerminal ? terminalView(process.stderr) : plainView(process.stderr),
      signal,
    })
    const report = await tellingStop(supervised, 'all its processes have ended')
    const seconds = Math.round((performance.now() - startedMs) / 10) / 100
    const document = documentOf(report, {
      agents: plan.workers,
      transport,
      seconds,
      examples: plan.examples,
      save,
    })
    output.result(document, () => tableOf(document))
    await live?.finish(report.outcome)
    await live?.stay(signal)
    return 0
  },
})

function transportOf(text: string | undefined): SwarmTransport {
  const name = swarmTransports.find((candidate) => candidate === (text ?? 'tcp'))
  if (name !== undefined) return name
  throw usageError(
    `unknown --transport ${JSON.stringify(text)}; use one of ${swarmTransports.join(', ')}`,
  )
}

interface Circumstances {
  readonly agents: number
  readonly transport: SwarmTransport
  readonly seconds: number
  readonly examples: number
  readonly save: string | undefined
}

function documentOf(report: SwarmReport, circumstances: Circumstances) {
  const { outcome, processes, security, killed, restarts, coordinators, takeovers } = report
  return {
    accuracy: outcome.accuracy,
    agents: circumstances.agents,
    processes,
    rounds: outcome.rounds.map(({ round, accuracy, bytes, messages }) => ({
      round,
      accuracy,
      bytes,
      messages,
    })),
    handshakeMs: percentiles(report.handshakeMs),
    roundTripMs: percentiles(report.roundTripMs),
    seconds: circumstances.seconds,
    transport: circumstances.transport,
    security,
    examples: circumstances.examples,
    killed,
    restarts,
    coordinators,
    takeovers,
    confirmed: report.confirmed,
    reassigned: outcome.reassigned,
    rejected: outcome.rejected,
    refusals: outcome.refusals ?? {},
    ...(outcome.epsilon !== undefined && { epsilon: outcome.epsilon }),
    ...(circumstances.save !== undefined && { network: circumstances.save }),
  }
}

function tableOf(document: ReturnType<typeof documentOf>): string[] {
  const { rounds, handshakeMs, roundTripMs, agents, processes, seconds, accuracy, security } =
    document
  const coordinators =
    document.coordinators === 1 ? 'a coordinator' : `${document.coordinators} coordinators`
  const rows = rounds.map(({ round, accuracy: share, bytes, messages }) => [
    String(round),
    `${(share * 100).toFixed(2)} %`,
    `${(bytes / 1e6).toFixed(2)} MB`,
    String(messages),
  ])
  const { epsilon, network } = document
  // A short training may end before all of them have started.
  const started = Math.min(agents, processes.length - document.coordinators)
  const workers = started < agents ? `${started} of ${agents} workers` : `${agents} workers`
  const privacy =
    epsilon === undefined ? [] : [`privacy     epsilon ${epsilon.toFixed(2)} at delta 1e-5`]
  return [
    '',
    ...alignColumns([['round', 'accuracy', 'on the wire', 'messages'], ...rows]),
    '',
    `handshake   p50 ${handshakeMs.p50} ms, p99 ${handshakeMs.p99} ms`,
    `round trip  p50 ${roundTripMs.p50} ms, p99 ${roundTripMs.p99} ms (pings while the workers train)`,
    `sessions    ${security}`,
    `receipts    ${document.confirmed} updates confirmed`,
    ...privacy,
    ...(network === undefined ? [] : [`network     ${network}`]),
    `${workers} and ${coordinators} in ${processes.length} processes reached ${(accuracy * 100).toFixed(2)} % in ${seconds} s`,
  ]
}
