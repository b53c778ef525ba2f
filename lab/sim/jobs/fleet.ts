// A keeper and workers of jobs on simulated hosts. They run the product's code from the RPC streams up,
// with a real SQLite file; only the sessions between them are stood in for.

import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { AsyncQueue, noTracer, silentLogger } from '@myelin/base'
import { type AgentId, AgentKeys } from '@myelin/identity'
import { Simulation } from '@myelin/testkit'
import { Admission } from '../../../features/jobs/src/admission.ts'
import { ChildWaits } from '../../../features/jobs/src/child-waits.ts'
import type { JobsHost } from '../../../features/jobs/src/feature/host.ts'
import { KeeperServer } from '../../../features/jobs/src/feature/keeper-server.ts'
import { workType } from '../../../features/jobs/src/feature/names.ts'
import { PeerSource } from '../../../features/jobs/src/feature/peer-source.ts'
import type { RunningJob } from '../../../features/jobs/src/handler.ts'
import { Keeper } from '../../../features/jobs/src/keeper/keeper.ts'
import { LocalBackend } from '../../../features/jobs/src/keeper/local-backend.ts'
import { signResults } from '../../../features/jobs/src/result-proof.ts'
import { signingInTurns } from '../../../features/jobs/src/result-signing.ts'
import type { ByteStream } from '../../../features/jobs/src/rpc/rpc-stream.ts'
import type { MessageSigner } from '../../../features/jobs/src/steps/signed-message.ts'
import { QueueWorker } from '../../../features/jobs/src/worker.ts'
import { resultOf, type ScenarioResult } from '../scenario.ts'

export const queue = 'work'
export const leaseMs = 30_000
const latencyMs = 5
const nearFabric = { sessionsWith: () => [], transferredBytes: () => 0, mayTrace: () => true }
const judge = { gateOf: () => ({ hears: () => 'allowed', maySend: () => true }) }

type Host = ReturnType<Simulation['host']>

export interface WorkerProcess {
  readonly host: Host
  readonly worker: QueueWorker
  kill(): void
}

/** Runs a trial on a new fleet, and then removes its file. */
export async function withFleet(
  seed: number,
  trial: (simulation: Simulation, fleet: Fleet) => Promise<ScenarioResult['facts']>,
): Promise<ScenarioResult> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-sim-jobs-'))
  const simulation = new Simulation({ seed })
  const fleet = new Fleet(simulation, join(folder.path, 'jobs.sqlite'))
  return resultOf(simulation, await trial(simulation, fleet).finally(() => fleet.stopKeeper()))
}

export class Fleet {
  /** Undefined while the keeper is away. */
  backend: LocalBackend | undefined
  /** Signs messages as the keeper, which workers accept. */
  readonly signer: MessageSigner
  readonly #simulation: Simulation
  readonly #path: string
  readonly #keeper: AgentId
  readonly #keys = new Map<string, AgentKeys>()
  #server: KeeperServer | undefined

  constructor(simulation: Simulation, path: string) {
    this.#simulation = simulation
    this.#path = path
    this.#keeper = this.#keysOf('keeper').agent
    this.signer = {
      random: simulation.random('messages'),
      sign: async (leaf) => (await signResults([leaf], this.#keysOf('keeper')))[0] as Uint8Array,
    }
  }

  /** Whether the keeper is there, and all its jobs have ended. */
  get isIdle(): boolean {
    const queues = this.backend?.keeper?.queues()
    return queues?.every((one) => one.waiting + one.delayed + one.running === 0) === true
  }

  startKeeper(): void {
    const { clock, random } = this.#simulation.host('keeper')
    const [self, path] = [this.#keeper, this.#path]
    const parts = { self, path, bytesMax: 2 ** 30, clock, random, logger: silentLogger }
    const create = () =>
      new Keeper({
        ...parts,
        credentialsOf: () => ({}),
        isRemoved: () => false,
        maySubmit: () => true,
        mayManage: () => true,
        waits: () => {},
      })
    const backend = new LocalBackend({ self, isStored: () => true, create, opened: () => {} })
    const settings = { jobs: { leaseMs, servesPeers: true } }
    const host = {
      clock,
      judge,
      fabric: nearFabric,
      settings,
      home: { path },
    } as unknown as JobsHost
    backend.open()
    this.backend = backend
    this.#server = new KeeperServer({ host, backend, declined: () => {} })
  }

  async stopKeeper(): Promise<void> {
    const { backend } = this
    this.#server?.close()
    this.#server = undefined
    this.backend = undefined
    await backend?.close()
    this.#simulation.host('keeper').crash()
  }

  /** Runs one event, and waits for the disk, so that its speed does not change the run. */
  async step(): Promise<void> {
    const { eventCount } = this.#simulation
    await this.#simulation.until(() => this.#simulation.eventCount > eventCount, Infinity)
    // What follows a commit may write again.
    for (let round = 0; round < 2; round += 1) await this.backend?.delete([])
  }

  /** The same name gives the same agent again. */
  startWorker(
    name: string,
    concurrency: number,
    handler: (job: RunningJob, process: WorkerProcess) => unknown,
  ): WorkerProcess {
    const host = this.#simulation.host(name)
    const { clock, random } = host
    const keys = this.#keysOf(name)
    let near: ByteStream | undefined
    const stream = async () => {
      if (this.#server === undefined || !host.isUp) throw new Error('the keeper is away')
      const ends = this.#connect(host)
      void this.#server.accept({ ...ends.far, type: workType }, keys.agent)
      near = ends.near
      return near
    }
    const worker = new QueueWorker({
      queue,
      concurrency,
      number: 0,
      keepRunsMs: 0,
      graceMs: 5000,
      clock,
      logger: silentLogger,
      tracer: noTracer,
      admission: new Admission(clock),
      waits: new ChildWaits(clock),
      sharesStacks: () => false,
      random,
      mayAnswer: async (_, { sender }) => sender === this.#keeper,
      handler: (job) => (host.isUp ? handler(job, process) : new Promise(() => {})),
      sign: signingInTurns(keys, clock),
      ended: () => {},
    })
    const fabric = { ...nearFabric, isConnected: () => true, stream }
    const parts = { clock, random, judge, fabric, logger: silentLogger } as unknown as JobsHost
    worker.add(
      new PeerSource({ host: parts, keeper: this.#keeper, consumer: worker, search: undefined }),
    )
    const kill = () => {
      near?.reset()
      if (host.isUp) host.crash()
    }
    const process: WorkerProcess = { host, worker, kill }
    return process
  }

  #connect(host: Host): { readonly near: ByteStream; readonly far: ByteStream } {
    const later = (run: () => unknown) => {
      if (host.isUp) this.#simulation.schedule(latencyMs, run)
    }
    const end = (inbox: AsyncQueue<Uint8Array>, outbox: AsyncQueue<Uint8Array>): ByteStream => ({
      queuedBytes: 0,
      write: (bytes) => {
        later(() => outbox.push(bytes))
        return true
      },
      drained: async () => {},
      finish: () => later(() => outbox.close()),
      reset: () => later(() => outbox.close()),
      stop: () => void inbox.return(),
      [Symbol.asyncIterator]: () => inbox,
    })
    const [down, up] = [new AsyncQueue<Uint8Array>(2 ** 24), new AsyncQueue<Uint8Array>(2 ** 24)]
    return { near: end(down, up), far: end(up, down) }
  }

  #keysOf(name: string): AgentKeys {
    const keys =
      this.#keys.get(name) ?? AgentKeys.generate(this.#simulation.random(`key of ${name}`))
    this.#keys.set(name, keys)
    return keys
  }
}
