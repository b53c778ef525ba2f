// The workers at a broker. Each keeps a sealed heartbeat there, which it renews, and its flags.

import { hexEncode, type Random } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Consumer } from '../backend.ts'
import { laneWeights } from '../job-rules.ts'
import { firstVersion, journalLane, lanesCount } from '../limits.ts'
import { decodeField, encodeField, record, whole } from '../rpc/fields.ts'
import type { Standing } from '../worker-choice.ts'
import type { Broker, RegistrationState } from './broker.ts'
import type { BrokerLink } from './broker-link.ts'
import { registrationOf, stopsJobs, type WorkerFlag, workerFlag } from './flags.ts'
import { agentField, queueField } from './job-record.ts'
import { settleMs } from './limits.ts'

export interface Heartbeat {
  readonly agent: AgentId
  readonly queue: string
  readonly number: number
  readonly concurrency: number
  readonly running: number
  /** When its lease ends, by the clock of the broker. */
  readonly untilMs: number
}

export interface Registration extends RegistrationState {
  readonly name: string
  readonly heartbeat: Heartbeat | undefined
}

/** The registrations of all queues, sorted, and all flags. */
export interface RegistryView {
  readonly names: readonly string[]
  readonly flags: ReadonlySet<string>
}

export interface PresentWorker extends Heartbeat {
  readonly name: string
  readonly standing: Standing
  readonly isDraining: boolean
  readonly isActive: boolean
  readonly version: number
}

/** A worker that drains or cools down takes no jobs, and owns no lanes. */
export function isActive({ flags }: RegistryView, name: string): boolean {
  return !flags.has(workerFlag(name, 'draining')) && !flags.has(workerFlag(name, 'cooling'))
}

/**
 * Ends the registration of a worker that takes jobs with a journal. A broker cannot refuse the workers
 * of 0.2.0, which lack it, so they are kept away from what they would lose.
 */
const replayMark = 'j'

export function canReplay(registration: string): boolean {
  return registration.endsWith(replayMark)
}

/** The version of a worker's workflow stands before that mark, unless it is the first. */
export function versionIn(registration: string): number {
  return Number(/v(\d+)j$/.exec(registration)?.[1] ?? firstVersion)
}

/** Announced when a worker comes or goes, and when a flag changes who may take a job. */
export const registryChanged = 'registry'

/** The name of a registration begins with so many digits for its queue. */
const queueDigits = 16
const count = whole()
const heartbeatField = record<Heartbeat>({
  agent: agentField,
  queue: queueField,
  number: count,
  concurrency: count,
  running: count,
  untilMs: count,
})

export class WorkerRegistry {
  /** The view that was read last, with the flags that this agent has set since. */
  last: RegistryView = { names: [], flags: new Set() }
  /** When a change was last announced or may have been missed, by the monotonic clock. */
  changedMs: number = Number.NEGATIVE_INFINITY
  readonly #link: BrokerLink
  readonly #heartbeats = new Map<string, Heartbeat>()
  readonly #weights = new Map<string, Uint32Array>()
  #isUnconfirmed = false
  #readMs = Number.NEGATIVE_INFINITY

  constructor(link: BrokerLink) {
    this.#link = link
  }

  newName({ queue, version = firstVersion }: Consumer, random: Random): string {
    const own = hexEncode(random.fill(new Uint8Array(8)))
    return this.#prefixOf(queue) + own + (version > firstVersion ? `v${version}` : '') + replayMark
  }

  async beat(name: string, heartbeat: Heartbeat, held: ReadonlyMap<string, number>): Promise<void> {
    const sealed = this.#link.key.seal(`shift ${name}`, encodeField(heartbeatField, heartbeat))
    const beat = (broker: Broker) => broker.beat(name, sealed, held)
    await (this.last.names.includes(name) ? this.#link.use(beat) : this.#change(beat))
  }

  async view(): Promise<RegistryView> {
    const readMs = this.#link.clock.monotonicMs()
    const { flags, names } = await this.#link.use((broker) => broker.registry())
    if (readMs < this.#readMs) return this.last
    const known = new Set(names)
    for (const cache of [this.#weights, this.#heartbeats])
      for (const name of cache.keys()) if (!known.has(name)) cache.delete(name)
    this.#readMs = readMs
    this.last = { names: names.toSorted(), flags: new Set(flags) }
    return this.last
  }

  /** False if a change was announced shortly before the last view was read, or since. */
  get isCurrent(): boolean {
    return this.#readMs > this.changedMs + settleMs
  }

  async current(): Promise<RegistryView> {
    return this.isCurrent ? this.last : await this.view()
  }

  invalidate(): void {
    this.changedMs = this.#link.clock.monotonicMs()
  }

  async setFlag(flag: string, isSet: boolean): Promise<void> {
    const set = (broker: Broker) => broker.setFlag(flag, isSet)
    await (stopsJobs(flag) ? this.#change(set) : this.#link.use(set))
    const flags = new Set(this.last.flags)
    flags[isSet ? 'add' : 'delete'](flag)
    this.last = { names: this.last.names, flags }
  }

  drop({ drop, heartbeat }: Registration): Promise<void> {
    return this.#change(() => drop(heartbeat?.queue))
  }

  /** Clears the flags of workers that have gone. One that comes back sets them again. */
  async clearStaleFlags({ names, flags }: RegistryView): Promise<void> {
    const known = new Set([undefined, ...names])
    for (const flag of flags) if (!known.has(registrationOf(flag))) await this.setFlag(flag, false)
  }

  async get(names: readonly string[]): Promise<readonly Registration[]> {
    if (names.length === 0) return []
    return (await this.#link.use((broker) => broker.registrations(names))).map((state, at) => {
      const name = names[at] as string
      const plain = this.#link.key.open(`shift ${name}`, state.sealed)
      const heartbeat = plain && decodeField(heartbeatField, plain)
      if (heartbeat !== undefined) this.#heartbeats.set(name, heartbeat)
      return { ...state, name, heartbeat }
    })
  }

  lastHeartbeat(name: string): Heartbeat | undefined {
    return this.#heartbeats.get(name)
  }

  /** The workers that are there now. */
  async present(view: RegistryView, queue: string | undefined): Promise<readonly PresentWorker[]> {
    const describe = ({ name, heartbeat, isConnected }: Registration): PresentWorker[] => {
      if (!isConnected || !heartbeat || heartbeat.untilMs <= this.#link.clock.wallMs()) return []
      const has = (flag: WorkerFlag) => view.flags.has(workerFlag(name, flag))
      const standing = has('failing') ? 'failing' : has('sound') ? 'sound' : 'unknown'
      return [
        {
          ...heartbeat,
          name,
          standing,
          isDraining: has('draining'),
          isActive: isActive(view, name),
          version: versionIn(name),
        },
      ]
    }
    const prefix = queue === undefined ? '' : this.#prefixOf(queue)
    return (await this.get(view.names.filter((name) => name.startsWith(prefix)))).flatMap(describe)
  }

  /** The registrations of the last view that serve the same queue as this one. */
  inQueueOf(registration: string): readonly string[] {
    const prefix = registration.slice(0, queueDigits)
    return this.last.names.filter((name) => name.startsWith(prefix))
  }

  /** Has a 1 for each lane that belongs to this registration, among those of its queue. */
  async lanesOf(
    own: Pick<Heartbeat, 'agent' | 'number'>,
    others: readonly string[],
  ): Promise<string> {
    const mine = laneWeights(own.agent, own.number)
    await this.get(others.filter((name) => !this.#heartbeats.has(name)))
    const among = (names: readonly string[]): string => {
      const rivals = names.map((name) => this.#weightsOf(name))
      const isMine = (at: number) => rivals.every((one) => (one?.[at] ?? 0) <= (mine[at] as number))
      return `1${Array.from({ length: lanesCount }, (_, at) => (isMine(at) ? 1 : 0)).join('')}`
    }
    return among(others).padEnd(journalLane, '0') + among(others.filter(canReplay))
  }

  /** It is also announced beforehand, so that nobody can see the change and keep an older view. */
  async #change(change: (broker: Broker) => Promise<void>): Promise<void> {
    await this.#link.use(async (broker) => {
      // A full broker refuses it again and again, and all agents would poll each time.
      if (!this.#isUnconfirmed) broker.announce(registryChanged)
      this.#isUnconfirmed = true
      await change(broker)
      this.#isUnconfirmed = false
      broker.announce(registryChanged)
    })
    this.invalidate()
  }

  #weightsOf(name: string): Uint32Array | undefined {
    const heartbeat = this.#weights.has(name) ? undefined : this.#heartbeats.get(name)
    if (heartbeat !== undefined)
      this.#weights.set(name, laneWeights(heartbeat.agent, heartbeat.number))
    return this.#weights.get(name)
  }

  #prefixOf(queue: string): string {
    return this.#link.key.nameOf(`queue ${queue}`).slice(0, queueDigits)
  }
}
