// The mixes that the authorities of this agent have signed (directory.ts of @myelin/privacy). It fetches their lists at
// times that do not depend on its mail, and passes them on, so that an authority may be away for a day.
//
// request = public key of an authority(32)
// answer  = its newest list that the agent has, or nothing

import {
  backoffBoundMs,
  type Clock,
  choreClock,
  describeError,
  emptyBytes,
  type Logger,
  type Random,
  type Timer,
} from '@myelin/base'
import { registerBytes } from '@myelin/feature'
import { type AgentId, agentIdOf, type EnvelopeSigner, publicKeyOf } from '@myelin/identity'
import { presentAgents, type RelayHost } from '@myelin/onion/routes'
import {
  isCurrentMixList,
  type MixList,
  mixLayers,
  openMixList,
  signMixList,
} from '../directory.ts'
import { mixesOnPath } from './mix-paths.ts'
import { listType } from './names.ts'

const keyBytes = 32
/** How often lists are fetched. While one is missing, the pauses begin shorter and double. */
const [pauseMsMin, pauseMsMax] = [1000, 600_000]
const answerMs = 10_000

export interface MixDirectoryParts {
  readonly agent: RelayHost
  readonly signer: EnvelopeSigner
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** The settings `mix` of these names: agent ids. */
  readonly authorities: readonly string[]
  readonly listed: readonly string[]
}

export class MixDirectory implements Disposable {
  readonly #parts: MixDirectoryParts
  readonly #authorities: ReadonlySet<AgentId>
  readonly #lists = new Map<AgentId, MixList>()
  readonly #open = new DisposableStack()
  #layers: readonly (readonly AgentId[])[] = Array.from({ length: mixesOnPath }, () => [])
  #failures = 0
  #timer: Timer | undefined

  constructor(parts: MixDirectoryParts) {
    this.#parts = parts
    this.#authorities = new Set(parts.authorities as readonly AgentId[])
    const { fabric } = parts.agent
    registerBytes(fabric, listType)
    this.#open.use(fabric.handle(listType, ({ payload }) => this.#answer(payload as Uint8Array)))
    if (this.#authorities.size > 0 || parts.listed.length > 0) this.#renewAfter(0)
  }

  /** The mixes for each place on a path. Undefined without authorities: every member that mixes can be at any place then. */
  get layers(): readonly (readonly AgentId[])[] | undefined {
    return this.#authorities.size === 0 ? undefined : this.#layers
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel()
    this.#open.dispose()
  }

  #answer(key: Uint8Array): Uint8Array {
    const list = key.length === keyBytes ? this.#lists.get(agentIdOf(key)) : undefined
    return list?.encoded ?? emptyBytes
  }

  #renewAfter(delayMs: number): void {
    this.#timer = choreClock(this.#parts.clock).setTimer(delayMs, () => void this.#renew())
  }

  async #renew(): Promise<void> {
    const { agent, clock, listed, logger } = this.#parts
    const asked = new Set([...this.#authorities, ...(listed.length > 0 ? [agent.fabric.id] : [])])
    const fetching = [...asked].map((authority) =>
      this.#fetch(authority).catch((error) => {
        logger.log('debug', 'mix-list-missing', { authority, reason: describeError(error) })
      }),
    )
    await Promise.all(fetching)
    if (this.#open.disposed) return
    for (const [authority, list] of this.#lists)
      if (!isCurrentMixList(list, clock.wallMs())) this.#lists.delete(authority)
    const lists = [...this.#authorities].flatMap((authority) => this.#lists.get(authority) ?? [])
    const shape = { authorities: this.#authorities.size, layers: mixesOnPath }
    this.#layers = mixLayers(lists, shape).map((layer) => layer.map(agentIdOf))
    agent.fabric.mailbox.pathsChanged()
    const isWhole = this.#lists.size === asked.size
    this.#failures = isWhole ? 0 : this.#failures + 1
    const pauses = { firstMs: pauseMsMin, maxMs: pauseMsMax }
    this.#renewAfter(isWhole ? pauseMsMax : backoffBoundMs(this.#failures, pauses))
  }

  async #fetch(authority: AgentId): Promise<void> {
    const { agent, clock, signer, listed } = this.#parts
    const keys = () => (listed as readonly AgentId[]).map(publicKeyOf)
    const bytes =
      authority === agent.fabric.id
        ? await signMixList(keys(), signer, clock.wallMs())
        : await this.#ask(authority)
    const list = openMixList(bytes, clock.wallMs())
    if (!list.ok) throw new Error(list.fault)
    if (agentIdOf(list.value.authority) !== authority)
      throw new Error('the list is that of another')
    // A member must not bring back a list that its authority has replaced.
    if (list.value.madeMs > (this.#lists.get(authority)?.madeMs ?? 0))
      this.#lists.set(authority, list.value)
  }

  /** Asks the authority, or any member while it is away. */
  async #ask(authority: AgentId): Promise<Uint8Array> {
    const { agent, random } = this.#parts
    const present = presentAgents(agent, { service: 'mix' })
    const [chance = 0] = new Uint32Array(random.fill(new Uint8Array(4)).buffer)
    const peer = present.includes(authority) ? authority : present[chance % present.length]
    if (peer === undefined) throw new Error('no member is there')
    const answer = await agent.fabric.request(peer, listType, publicKeyOf(authority), {
      stallMs: answerMs,
    })
    return answer.payload as Uint8Array
  }
}
