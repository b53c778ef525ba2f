// The workers at a broker. Each keeps a sealed heartbeat there, and renews it as its heartbeat.

import { hexEncode, type Random } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { laneWeights } from '../job-rules.ts'
import { lanesCount } from '../limits.ts'
import { decodeField, encodeField, record, whole } from '../rpc/fields.ts'
import type { RegistrationState } from './broker.ts'
import type { BrokerLink } from './broker-link.ts'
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

const count = whole()
const heartbeatField = record<Heartbeat>({
  ...{ agent: agentField, queue: queueField, number: count },
  ...{ concurrency: count, running: count, untilMs: count },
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

  async names(): Promise<readonly string[]> {
    const names = (await this.#link.use((broker) => broker.registrations())).toSorted()
    const known = new Set(names)
    for (const name of this.#weights.keys()) if (!known.has(name)) this.#weights.delete(name)
    return names
  }

  async get(name: string): Promise<Registration> {
    const state = await this.#link.use((broker) => broker.registration(name))
    const plain = this.#link.key.open(`shift ${name}`, state.sealed)
    return { ...state, heartbeat: plain && decodeField(heartbeatField, plain) }
  }

  /** The workers that are there now. */
  async present(queue: string | undefined): Promise<readonly Heartbeat[]> {
    const names = this.among(await this.names(), queue)
    const registry = await Promise.all(names.map((name) => this.get(name)))
    const nowMs = this.#link.clock.wallMs()
    return registry.flatMap(({ heartbeat, isConnected }) =>
      heartbeat !== undefined && isConnected && heartbeat.untilMs > nowMs ? [heartbeat] : [],
    )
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
