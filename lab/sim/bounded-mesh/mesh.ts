// A simulated mesh with bounded views: members that join through hubs and go, and what became of
// each publication and lookup.

import { type AgentKeys, verifyEnvelope } from '@myelin/identity'
import { agentKey, ClaimBook, everybody, nameKey, tagOf, topicId, topicKey } from '@myelin/overlay'
import type { SeededRandom, Simulation } from '@myelin/testkit'
import type { Envelope } from '@myelin/wire'
import { keysFor } from '../mesh/gossip-cluster.ts'
import { SimulatedMember } from './member.ts'
import { Sessions } from './sessions.ts'

export interface Publication {
  readonly topic: string | undefined
  readonly sentMs: number
  /** The subscribers that it has not reached yet. */
  readonly missing: Set<SimulatedMember>
  readonly audience: number
  lastMs: number
}

export interface Lookup {
  readonly kind: 'id' | 'name' | 'topic'
  readonly members: readonly SimulatedMember[]
  readonly startMs: number
  /** Undefined until the lookup has found what it should. */
  tookMs: number | undefined
}

export interface JoinOptions {
  readonly name?: string
  readonly keys?: AgentKeys
  readonly isBehindNat?: boolean
  readonly seeds?: readonly SimulatedMember[]
}

/** A member counts for publications and lookups when it has been there so long, in ms. */
export const settledMs = 15_000

export class SimulatedMesh {
  readonly simulation: Simulation
  readonly random: SeededRandom
  readonly hubs: SimulatedMember[] = []
  readonly publications: Publication[] = []
  readonly lookups: Lookup[] = []
  living: SimulatedMember[] = []
  readonly #sessions: Sessions
  readonly #anchor: Uint8Array
  readonly #book = new ClaimBook({ rememberedMax: 400_000 })
  readonly #verified = new Map<string, boolean>()
  #made = 0

  constructor(simulation: Simulation, anchor: Uint8Array) {
    this.simulation = simulation
    this.random = simulation.random('scenario')
    this.#sessions = new Sessions(simulation)
    this.#anchor = anchor
  }

  get settled(): SimulatedMember[] {
    return this.living.filter(({ bornMs }) => this.simulation.nowMs - bornMs >= settledMs)
  }

  join(options: JoinOptions = {}): SimulatedMember {
    const { simulation } = this
    const { name = `worker-${this.#made}`, isBehindNat = false, seeds = this.hubs } = options
    this.#made += 1
    const member = new SimulatedMember({
      simulation,
      name,
      isBehindNat,
      keys: options.keys ?? keysFor(simulation, name),
      sessions: this.#sessions,
      book: this.#book,
      anchor: this.#anchor,
      verify: (envelope) => this.#verify(envelope),
      delivered: (to, payload) => this.#delivered(to, payload),
    })
    for (const { agent } of seeds) member.membership.join(agent)
    this.living.push(member)
    return member
  }

  /** Starts hubs that know each other. */
  startHubs(count: number): void {
    for (let i = 0; i < count; i += 1) this.hubs.push(this.join({ name: `hub-${i}`, seeds: [] }))
    for (const hub of this.hubs) for (const { agent } of this.hubs) hub.membership.join(agent)
  }

  stop(member: SimulatedMember, how: Parameters<SimulatedMember['stop']>[0]): void {
    member.stop(how)
    this.living = this.living.filter((other) => other !== member)
  }

  /** Publishes 200 bytes to a topic, or to all. */
  publish(from: SimulatedMember, topic?: string): Publication {
    const to = topic === undefined ? everybody : topicId(topic)
    const audience = this.subscribers(topic).filter((member) => member !== from)
    const sentMs = this.simulation.nowMs
    const missing = new Set(audience)
    const publication = { topic, sentMs, missing, audience: audience.length, lastMs: sentMs }
    const payload = new Uint8Array(200)
    new DataView(payload.buffer).setUint32(0, this.publications.push(publication) - 1)
    from.publish(to, payload)
    return publication
  }

  subscribers(topic: string | undefined): SimulatedMember[] {
    const tag = topic === undefined ? undefined : tagOf(topicId(topic))
    return this.settled.filter(({ topics }) => tag === undefined || topics.has(tag))
  }

  /** It succeeds if it returns the member and no other. */
  findMember(from: SimulatedMember, wanted: SimulatedMember, kind: 'id' | 'name'): Lookup {
    const key = kind === 'id' ? agentKey(wanted.agent) : nameKey(wanted.name)
    const isRight = (found: readonly string[]) => found.join() === wanted.agent
    return this.#lookUp({ kind, members: [from, wanted] }, key, isRight)
  }

  /** It succeeds if it returns a living subscriber, and only members that have subscribed. */
  findSubscribers(from: SimulatedMember, topic: string): Lookup {
    const tag = tagOf(topicId(topic))
    const isRight = (found: readonly string[]) => {
      const members = found.map(
        (id) => this.#sessions.endpoints.get(id as never) as SimulatedMember,
      )
      return (
        members.some(({ state }) => state === 'up') && members.every((one) => one.topics.has(tag))
      )
    }
    return this.#lookUp({ kind: 'topic', members: [from] }, topicKey(tag), isRight)
  }

  #lookUp(
    wish: Pick<Lookup, 'kind' | 'members'>,
    key: ReturnType<typeof nameKey>,
    isRight: (found: readonly string[]) => boolean,
  ): Lookup {
    const { finder } = (wish.members[0] as SimulatedMember).membership
    const startMs = this.simulation.nowMs
    const lookup: Lookup = { ...wish, startMs, tookMs: undefined }
    this.lookups.push(lookup)
    finder.searches.search(key, () => {
      if (isRight(finder.providers(key).map(({ agent }) => agent)))
        lookup.tookMs = this.simulation.nowMs - startMs
    })
    return lookup
  }

  #delivered(to: SimulatedMember, payload: Uint8Array): void {
    const number = new DataView(payload.buffer, payload.byteOffset).getUint32(0)
    const publication = this.publications[number] as Publication
    if (publication.missing.delete(to)) publication.lastMs = this.simulation.nowMs
  }

  #verify(envelope: Envelope): boolean {
    const key = Buffer.from(envelope.signature).toString('latin1')
    const isGenuine = this.#verified.get(key) ?? verifyEnvelope(envelope)
    this.#verified.set(key, isGenuine)
    return isGenuine
  }
}
