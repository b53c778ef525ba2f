// A training of your own model between whole agents, on a virtual network and clock.

import type { TestContext } from 'node:test'
import { silentLogger, sleep } from '@myelin/base'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { VirtualHosts } from '@myelin/fixtures/networks/virtual-hosts'
import type { LinkShape } from '@myelin/fixtures/networks/virtual-network'
import { publicKeyOf } from '@myelin/identity'
import {
  type Model,
  type ModelCoordinatorOptions,
  type ModelEvent,
  type ModelOutcome,
  type ModelWorkerOptions,
  runModelCoordinator,
  runModelWorker,
} from '@myelin/learning'
import type { NodeAgent } from '@myelin/node'

export const minuteMs = 60_000
export const hourMs = 60 * minuteMs

type Terms = Pick<ModelCoordinatorOptions, 'plan' | 'model'> & Partial<ModelCoordinatorOptions>

type WorkOptions = Pick<ModelWorkerOptions, 'train'> & Partial<ModelWorkerOptions>

export function modelOfShapes(shapes: Record<string, number[]>, value = (at: number) => at): Model {
  const sizes = Object.values(shapes).map((shape) => shape.reduce((a, b) => a * b, 1))
  const length = sizes.reduce((a, b) => a + b)
  const weights = Float32Array.from({ length }, (_, at) => value(at))
  return { shapes: new Map(Object.entries(shapes)), weights }
}

export const plus = (model: Model, step: number): Model => ({
  ...model,
  weights: model.weights.map((weight) => weight + step),
})

export class VirtualTraining extends VirtualHosts {
  readonly events: ModelEvent[] = []
  readonly sites: NodeAgent[] = []
  readonly startedMs = this.clock.monotonicMs()
  chief!: NodeAgent
  readonly #home = memoryStore()
  readonly #store = memoryStore()
  readonly #ended = new AbortController()
  readonly #outcome = Promise.withResolvers<ModelOutcome>()
  #terms!: Terms
  #stop = new AbortController()

  constructor(t: TestContext, shape: LinkShape = { tripMs: 50, kbit: 100_000 }) {
    t.after(() => ended.abort())
    super(t, shape)
    const ended = this.#ended
    this.#outcome.promise.catch(() => {})
  }

  pause(ms: number): Promise<void> {
    return sleep(this.clock, ms, this.#ended.signal)
  }

  async coordinate(terms: Terms): Promise<void> {
    this.#terms = terms
    const place = {
      listen: ['/ip4/192.0.2.1/tcp/4001'],
      transports: [this.transportOf('192.0.2.1')],
    }
    this.chief = await this.start('chief', { ...place, store: this.#home })
    const stop = new AbortController()
    this.#stop = stop
    runModelCoordinator({
      agent: this.chief,
      clock: this.clock,
      random: systemRandom,
      logger: silentLogger,
      store: this.#store,
      signal: AbortSignal.any([stop.signal, this.#ended.signal]),
      onEvent: (event) => void this.events.push(event),
      ...terms,
    }).then(this.#outcome.resolve, (error) => stop.signal.aborted || this.#outcome.reject(error))
  }

  /** The coordinator keeps only its identity and its checkpoint. */
  async restart(awayMs: number): Promise<void> {
    this.#stop.abort()
    this.resetConnections()
    await this.chief.close({ drainMs: 0 })
    await this.pause(awayMs)
    await this.coordinate(this.#terms)
  }

  /** Resolves when the site has joined, with how its work ends. */
  async work(options: WorkOptions) {
    const agent = await this.start(`site-${this.sites.length}`)
    this.sites.push(agent)
    const token = await this.chief.invite({ roles: ['worker'] })
    await this.run(agent.join(token, { roles: ['coordinator'] }))
    return { ended: this.workAgain(this.sites.indexOf(agent), options) }
  }

  /** Starts the program of a site that has joined, and resolves with how it ends. */
  workAgain(site: number, options: WorkOptions): Promise<string> {
    const agent = this.sites[site]!
    return runModelWorker({
      agent,
      coordinator: this.chief.id,
      clock: this.clock,
      random: systemRandom,
      logger: silentLogger,
      signer: { publicKey: publicKeyOf(agent.id), sign: agent.security.sign },
      ...options,
      signal: AbortSignal.any([this.#ended.signal, options.signal ?? this.#ended.signal]),
    }).then(() => 'ended', String)
  }

  /** Lets time pass until the training has ended. The troubles happen meanwhile. */
  finish(
    limitMs: number,
    troubles: () => Promise<unknown> = async () => {},
  ): Promise<ModelOutcome> {
    const { promise, reject } = this.#outcome
    troubles().catch(reject)
    return this.run(promise, limitMs, limitMs > hourMs ? 500 : 25)
  }

  /** Resolves when an event of this kind has come, later than now. */
  async next(kind: ModelEvent['kind']): Promise<void> {
    const from = this.events.length
    while (!this.events.slice(from).some((event) => event.kind === kind)) await this.pause(1_000)
  }
}
