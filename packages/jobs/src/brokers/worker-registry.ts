// The workers at a broker. Each keeps a sealed heartbeat there, which it renews, and its flags.

import { hexEncode, type Random } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { laneWeights } from '../job-rules.ts'
import { lanesCount } from '../limits.ts'
import { decodeField, encodeField, record, whole } from '../rpc/fields.ts'
import type { Standing } from '../worker-choice.ts'
import type { RegistrationState } from './broker.ts'
import type { BrokerLink } from './broker-link.ts'
import { registrationOf, type WorkerFlag, workerFlag } from './flags.ts'
import { agentField, queueField } from './job-record.ts'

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
}

/** A worker that drains or cools down takes no jobs, and owns no lanes. */
export function isActive({ flags }: RegistryView, name: string): boolean {
  return !flags.has(workerFlag(name, 'draining')) && !flags.has(workerFlag(name, 'cooling'))
}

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
  readonly #link: BrokerLink
  #weights = new Map<string, Uint32Array>()

  constructor(link: BrokerLink) {
    this.#link = link
  }

  newName(queue: string, random: Random): string {
    return this.#prefixOf(queue) + hexEncode(random.fill(new Uint8Array(8)))
  }

  async beat(name: string, heartbeat: Heartbeat, held: ReadonlyMap<string, number>): Promise<void> {
    const sealed = this.#link.key.seal(`shift ${name}`, encodeField(heartbeatField, heartbeat))
    await this.#link.use((broker) => broker.beat(name, sealed, held))
  }

  async view(): Promise<RegistryView> {
    const [flags, names] = await this.#link.use((broker) =>
      Promise.all([broker.flags(), broker.registrations()]),
    )
    const known = new Set(names)
    for (const name of this.#weights.keys()) if (!known.has(name)) this.#weights.delete(name)
    return { names: names.toSorted(), flags: new Set(flags) }
  }

  setFlag(flag: string, isSet: boolean): Promise<void> {
    return this.#link.use((broker) => broker.setFlag(flag, isSet))
  }

  /** Clears the flags of workers that have gone. One that comes back sets them again. */
  async clearStaleFlags({ names, flags }: RegistryView): Promise<void> {
    const known = new Set([undefined, ...names])
    for (const flag of flags) if (!known.has(registrationOf(flag))) await this.setFlag(flag, false)
  }

  async get(name: string): Promise<Registration> {
    const state = await this.#link.use((broker) => broker.registration(name))
    const plain = this.#link.key.open(`shift ${name}`, state.sealed)
    return { ...state, heartbeat: plain && decodeField(heartbeatField, plain) }
  }

  /** The workers that are there now. */
  async present(view: RegistryView, queue: string | undefined): Promise<readonly PresentWorker[]> {
    const describe = async (name: string): Promise<PresentWorker[]> => {
      const { heartbeat, isConnected } = await this.get(name)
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
        },
      ]
    }
    return (await Promise.all(this.among(view.names, queue).map(describe))).flat()
  }

  among(names: readonly string[], queue: string | undefined): readonly string[] {
    const prefix = queue === undefined ? '' : this.#prefixOf(queue)
    return names.filter((name) => name.startsWith(prefix))
  }

  /** Has a 1 for each lane that belongs to this registration, among those of its queue. */
  async lanesOf(
    own: Pick<Heartbeat, 'agent' | 'number'>,
    others: readonly string[],
  ): Promise<string> {
    const mine = laneWeights(own.agent, own.number)
    const rivals = await Promise.all(others.map((name) => this.#weightsOf(name)))
    const isMine = (at: number) => rivals.every((one) => (one?.[at] ?? 0) <= (mine[at] as number))
    return `1${Array.from({ length: lanesCount }, (_, at) => (isMine(at) ? 1 : 0)).join('')}`
  }

  async #weightsOf(name: string): Promise<Uint32Array | undefined> {
    const heartbeat = this.#weights.has(name) ? undefined : (await this.get(name)).heartbeat
    if (heartbeat !== undefined)
      this.#weights.set(name, laneWeights(heartbeat.agent, heartbeat.number))
    return this.#weights.get(name)
  }

  #prefixOf(queue: string): string {
    return this.#link.key.nameOf(`queue ${queue}`).slice(0, 16)
  }
}
