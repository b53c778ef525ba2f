// Runs a swarm on one machine: its coordinators and workers, each in a process of its own. It
// reads their standard outputs, tracks the state of each process, and ends them all.

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { utf8Encode } from '@myelin/base'
import { systemRandom, writeFileAtomic } from '@myelin/base/system'
import { CliError, printable } from '@myelin/command'
import { MeshKey } from '@myelin/identity'
import type { SwarmOutcome } from '../../digits/swarm-coordinator.ts'
import type { SwarmEvent, WorkerEvent } from '../../rounds/events.ts'
import { Child, reasonOf } from './child.ts'
import { CoordinatorProcesses, type CoordinatorProcessesParts } from './coordinator-processes.ts'
import { choiceText, type ProcessLine, type RoundResult } from './events.ts'
import type { SwarmDiscovery } from './mesh-options.ts'
import { StartQueue } from './start-queue.ts'
import type { SwarmTransport } from './transports.ts'
import type { SwarmView, WorkerView } from './view.ts'

export interface SupervisorOptions {
  readonly agents: number
  readonly rounds: number
  readonly transport: SwarmTransport
  /** How workers find the coordinator, or undefined for join tokens. */
  readonly discovery: SwarmDiscovery | undefined
  /** Training options for the coordinator, and the data folder for the workers. */
  readonly trainingWords: readonly string[]
  readonly data: string | undefined
  /** Whether the workers refuse to show the coordinator their updates. */
  readonly isPrivate: boolean
  /** Whether workers split their updates between the coordinator and a second server. */
  readonly hasSecondServer: boolean
  /** Whether workers compute their proofs on a GPU, if it is faster. */
  readonly triesGpu: boolean
  /** Let the first worker send reversed updates. */
  readonly reverseWorker: boolean
  /** Kill one worker in the middle of a round. */
  readonly killWorker: boolean
  /** Kill the coordinator in the middle of a round and start it again. */
  readonly restartCoordinator: boolean
  /** Start three coordinators, and kill the one that leads in the middle of a round. */
  readonly killCoordinator: boolean
  readonly view: SwarmView
  readonly signal: AbortSignal
}

export interface SwarmReport {
  readonly outcome: SwarmOutcome
  /** Process ids: first those of the coordinators, then those of the workers. */
  readonly processes: readonly number[]
  readonly handshakeMs: readonly number[]
  readonly roundTripMs: readonly number[]
  readonly security: string
  readonly killed: readonly number[]
  /** How many updates the workers have found in the receipts of the rounds. */
  readonly confirmed: number
  readonly restarts: number
  readonly coordinators: number
  readonly takeovers: number
}

const graceMs = 3_000
/** Faults are injected in this round, when this share of a task is done. */
const faultRound = 2
const faultProgress = 0.25

/** With three coordinators, one may fail. */
const coordinatorsForFailover = 3

interface Worker extends WorkerView {
  child: Child | undefined
}

export async function superviseSwarm(options: SupervisorOptions): Promise<SwarmReport> {
  const folder = await mkdtemp(join(tmpdir(), 'myelin-swarm-'))
  const supervisor = new Supervisor(options, folder)
  try {
    return await supervisor.run()
  } finally {
    await supervisor.stop()
    // On Windows, the files of a killed process stay open for a moment.
    await rm(folder, { recursive: true, force: true, maxRetries: 5 })
  }
}

class Supervisor {
  readonly #options: SupervisorOptions
  readonly #folder: string
  readonly #workers: Worker[]
  readonly #starts = new StartQueue()
  readonly #pids: number[] = []
  readonly #killed: number[] = []
  readonly #handshakes: number[] = []
  readonly #finished = Promise.withResolvers<{
    outcome: SwarmOutcome
    roundTripMs: readonly number[]
  }>()
  readonly #coordinatorsCount: number
  #coordinators: CoordinatorProcesses | undefined
  #secondServer: Child | undefined
  #meshWords: readonly string[] = []
  #security = ''
  #round = 0
  #confirmed = 0
  #last: RoundResult | undefined
  #isStopping = false
  #isFaultDue: boolean

  constructor(options: SupervisorOptions, folder: string) {
    this.#options = options
    this.#folder = folder
    const { killWorker, restartCoordinator, killCoordinator } = options
    this.#isFaultDue = killWorker || restartCoordinator || killCoordinator
    this.#coordinatorsCount = killCoordinator ? coordinatorsForFailover : 1
    this.#workers = Array.from({ length: options.agents }, (_, i) => ({
      label: `worker ${i + 1}`,
      agent: '',
      progress: 0,
      state: 'starting',
      task: '',
      child: undefined,
    }))
  }

  async run(): Promise<SwarmReport> {
    const { signal } = this.#options
    const onAbort = () => this.#finished.reject(signal.reason)
    signal.addEventListener('abort', onAbort, { once: true })
    if (signal.aborted) onAbort()
    const { agents, hasSecondServer, discovery } = this.#options
    if (discovery === undefined) this.#startCoordinators(hasSecondServer ? agents + 1 : agents)
    else {
      // The swarm has a mesh of its own, so that other agents of this user stay out.
      using key = MeshKey.generate(systemRandom)
      const path = join(this.#folder, 'mesh.key')
      await writeFileAtomic(path, utf8Encode(key.toText()))
      this.#meshWords = ['--discovery', discovery, '--mesh-key', path]
      this.#startCoordinators(0)
    }
    try {
      const { outcome, roundTripMs } = await this.#finished.promise
      const handshakeMs = this.#handshakes
      return {
        outcome,
        processes: this.#pids,
        handshakeMs,
        roundTripMs,
        security: this.#security,
        killed: this.#killed,
        confirmed: this.#confirmed,
        restarts: this.#coordinators?.restarts ?? 0,
        coordinators: this.#coordinatorsCount,
        takeovers: this.#coordinators?.takeovers ?? 0,
      }
    } finally {
      signal.removeEventListener('abort', onAbort)
      this.#options.view.end()
    }
  }

  async stop(): Promise<void> {
    this.#isStopping = true
    this.#starts.clear()
    const workers = this.#workers.map(({ child }) => child?.stop(graceMs))
    const servers = [this.#coordinators?.stop(graceMs), this.#secondServer?.stop(graceMs)]
    await Promise.all([...servers, ...workers])
  }

  #startCoordinators(tokens: number): void {
    const { transport, trainingWords } = this.#options
    this.#coordinators = new CoordinatorProcesses({
      folder: this.#folder,
      transport,
      count: this.#coordinatorsCount,
      tokens,
      words: [...this.#meshWords, ...trainingWords],
      note: (text) => this.#note(text),
      started: (pid) => this.#pids.push(pid),
      ready: (all) => {
        if (this.#options.hasSecondServer) this.#startSecondServer(all.at(-1) ?? '')
        for (const [i, worker] of this.#workers.entries())
          this.#starts.add(() => this.#startWorker(worker, all[i]))
      },
      says: (line) => this.#coordinatorSays(line),
      failed: (error) => this.#finished.reject(error),
    })
    this.#coordinators.start()
  }

  #startSecondServer(token: string): void {
    const child = new Child({
      words: ['swarm', 'second-server', '--json', '--token', '-'],
      input: token,
      onLine: () => this.#note(`second server (process ${child.pid}) is ready`),
      onExit: ({ code, signal, stderr }) => {
        const how = signal === null ? `code ${code}` : signal
        const message = `the second server ended with ${how}${reasonOf(stderr)}`
        if (!this.#isStopping) this.#finished.reject(new CliError('CLI_SWARM', message))
      },
    })
    this.#secondServer = child
    this.#pids.push(child.pid)
  }

  /** Without a token, the worker finds the coordinator itself. */
  #startWorker(worker: Worker, token = ''): void {
    const { data, isPrivate, triesGpu, reverseWorker } = this.#options
    const way = token === '' ? [...this.#meshWords] : ['--token', '-']
    if (isPrivate) way.push('--private')
    if (triesGpu) way.push('--gpu')
    if (reverseWorker && worker === this.#workers[0]) way.push('--reverse')
    const words = ['swarm', 'work', '--json', ...way, '--name', worker.label.replace(' ', '-')]
    const child = new Child({
      words: data === undefined ? words : [...words, '--data', data],
      input: token,
      onLine: (line) => this.#workerSays(worker, line),
      onExit: ({ code, signal, stderr }) => {
        worker.child = undefined
        if (this.#isStopping) return
        this.#hasStarted(worker)
        worker.state = 'gone'
        const how = signal === null ? `code ${code}` : signal
        this.#note(`${worker.label} (process ${child.pid}) ended: ${how}${reasonOf(stderr)}`)
        if (
          this.#workers.every((other) => other.child === undefined && other.state !== 'starting')
        ) {
          this.#finished.reject(
            new CliError(
              'CLI_SWARM',
              `every worker has ended; the last with ${how}${reasonOf(stderr)}`,
            ),
          )
        }
      },
    })
    worker.child = child
    this.#pids.push(child.pid)
  }

  /** Call this before the state of the worker changes. */
  #hasStarted({ state }: Worker): void {
    if (state === 'starting') this.#starts.settled()
  }

  #coordinatorSays(line: Parameters<CoordinatorProcessesParts['says']>[0]): void {
    if (line.event === 'connected') this.#security = `${line.security} over ${line.transport}`
    else if (line.event === 'swarm') this.#swarmSays(line.swarm)
    else if (line.event === 'refusals') this.#noteRefusals(line.counts)
    else if (line.event === 'finished') this.#finished.resolve(line)
  }

  #workerSays(worker: Worker, line: ProcessLine): void {
    if ('error' in line || worker.state === 'gone') return
    if (line.event === 'joined') {
      this.#hasStarted(worker)
      this.#handshakes.push(line.handshakeMs)
      // It has a session with each coordinator, of which the first is news.
      if (worker.agent !== '' && this.#coordinatorsCount > 1) return
      const how = worker.agent === '' ? `joined as ${line.agent}: ${line.security}` : 'is back'
      worker.agent = line.agent
      worker.state = 'idle'
      const handshake = `handshake ${line.handshakeMs.toFixed(1)} ms`
      this.#note(`${worker.label} (process ${worker.child?.pid}) ${how}, ${handshake}`)
    } else if (line.event === 'work') this.#workSays(worker, line.work)
    else if (line.event === 'engine') this.#note(`${worker.label} ${printable(choiceText(line))}`)
    this.#draw()
  }

  #workSays(worker: Worker, work: WorkerEvent): void {
    if (work.kind === 'update-confirmed') this.#confirmed += 1
    else if (work.kind === 'receipt-refused')
      this.#note(`${worker.label} got a wrong receipt: ${printable(work.reason)}`)
    else if (work.kind !== 'training-ended') {
      worker.state = work.kind === 'task-started' ? 'busy' : 'idle'
      worker.task = work.taskId
      worker.progress = 0
    }
  }

  #swarmSays(event: SwarmEvent): void {
    const { rounds } = this.#options
    const worker =
      'worker' in event
        ? this.#workers.find((candidate) => candidate.agent === event.worker)
        : undefined
    switch (event.kind) {
      case 'resumed':
        this.#note(`coordinator resumes after round ${event.round}`)
        break
      case 'round-started':
        this.#round = event.round
        break
      case 'status':
        if (worker !== undefined && worker.state !== 'gone')
          worker.progress = event.status.progress ?? 0
        this.#injectFault(event.status.progress ?? 0, worker)
        break
      case 'worker-lost':
        if (event.freed.length > 0)
          this.#note(
            `${worker?.label ?? event.worker} is lost; another worker gets ${event.freed.join(', ')}`,
          )
        break
      case 'task-expired':
        this.#note(`${event.freed.join(', ')} took too long; another worker gets it`)
        break
      case 'waiting':
        if (this.#round > 0)
          this.#note(`waiting for more workers: ${event.workers} of ${event.wanted} are here`)
        break
      case 'member-dropped':
        this.#note(
          `${worker?.label ?? event.worker} has dropped out (${printable(event.reason)}); the others remove its masks`,
        )
        break
      case 'round-repeated':
        this.#note(`round ${event.round} begins again: ${event.reason}`)
        break
      case 'update-rejected':
        if (worker !== undefined) worker.state = 'sent away'
        this.#note(
          `${worker?.label ?? event.worker} sent an invalid result for ${printable(event.taskId)} (${printable(event.reason)}) and is removed`,
        )
        break
      case 'round-finished':
        this.#last = event
        this.#note(
          `round ${String(event.round).padStart(2)} of ${rounds}: accuracy ${(event.accuracy * 100).toFixed(2)} % from ${event.updates} updates${epsilonText(event.epsilon)}`,
        )
        break
      case 'budget-spent':
        this.#note(
          `round ${event.round} would exceed the privacy budget, so the training ends${epsilonText(event.epsilon)}`,
        )
        break
      default:
        break
    }
    this.#draw()
  }

  #injectFault(progress: number, worker: Worker | undefined): void {
    const isNow =
      this.#isFaultDue &&
      this.#round >= Math.min(faultRound, this.#options.rounds) &&
      progress >= faultProgress
    if (!isNow || worker?.child === undefined) return
    this.#isFaultDue = false
    if (this.#options.killWorker) {
      this.#note(`killing ${worker.label} (process ${worker.child.pid}) in the middle of its task`)
      this.#killed.push(worker.child.pid)
      worker.child.kill('SIGKILL')
    }
    if (this.#options.restartCoordinator || this.#options.killCoordinator) {
      const pid = this.#coordinators?.kill(this.#round)
      if (pid !== undefined) this.#killed.push(pid)
    }
  }

  #noteRefusals(counts: Readonly<Record<string, number>>): void {
    const { 'agent-joined': joined, ...refusals } = counts
    const listed = Object.entries(refusals).map(([kind, count]) => `${count} x ${kind}`)
    if (listed.length > 0) this.#note(`refused by the coordinator: ${listed.join(', ')}`)
  }

  #note(text: string): void {
    if (!this.#isStopping) this.#options.view.note(text)
  }

  #draw(): void {
    this.#options.view.draw(
      this.#workers,
      { current: this.#round, of: this.#options.rounds },
      this.#last,
    )
  }
}

function epsilonText(epsilon: number | undefined): string {
  return epsilon === undefined ? '' : `, epsilon ${epsilon.toFixed(2)} spent`
}
