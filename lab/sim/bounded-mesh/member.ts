// One simulated member: the product's membership, lookups, gossip, spread of revocation lists and
// certificate verifier, joined as an agent joins them.

import { type AgentId, type AgentKeys, sealEnvelope } from '@myelin/identity'
import { CertificateVerifier } from '@myelin/identity/x509'
import {
  BoundedMembership,
  boundedGossipPeers,
  type ClaimBook,
  everybodyTag,
  Gossip,
  type GossipParts,
  RevocationSpread,
  type TopicTag,
  tagOf,
  topicKey,
} from '@myelin/overlay'
import type { Simulation } from '@myelin/testkit'
import type { Endpoint, Session, Sessions } from './sessions.ts'

export interface MemberParts {
  readonly simulation: Simulation
  readonly sessions: Sessions
  readonly name: string
  readonly keys: AgentKeys
  readonly isBehindNat: boolean
  /** Shared by all, so that each signature is verified once. */
  readonly book: ClaimBook
  readonly verify: NonNullable<GossipParts['verify']>
  /** The certificate of the authority. */
  readonly anchor: Uint8Array
  delivered(member: SimulatedMember, payload: Uint8Array): void
}

type Receiver = 'membership' | 'gossip' | 'revocations'

export class SimulatedMember implements Endpoint {
  readonly agent: AgentId
  readonly name: string
  readonly keys: AgentKeys
  readonly isBehindNat: boolean
  readonly bornMs: number
  readonly sessions = new Map<AgentId, Session>()
  readonly membership: BoundedMembership
  readonly gossip: Gossip
  readonly revocations: RevocationSpread
  readonly verifier: CertificateVerifier
  readonly topics = new Set<TopicTag>()
  state: Endpoint['state'] = 'up'
  stoppedMs = Number.POSITIVE_INFINITY
  side = 0
  bytes = 0
  calls = 0
  readonly #parts: MemberParts

  constructor(parts: MemberParts) {
    const { simulation, name, keys, book, verify } = parts
    const { clock, random } = simulation.host(name)
    const { agent } = keys
    this.#parts = parts
    ;[this.agent, this.name, this.keys, this.isBehindNat] = [agent, name, keys, parts.isBehindNat]
    this.bornMs = simulation.nowMs
    const addresses = [`/ip4/198.51.100.200/tcp/40000`, `/tunnel/p2p/${agent}`]
    const membership = new BoundedMembership({
      agent,
      clock,
      random,
      book,
      signer: keys,
      describe: () => ({ name, addresses, recordSequence: 1, topics: [...this.topics] }),
      send: (to, message) => this.#send('membership', to, message),
      tell: () => this.gossip.wake(),
      searched: () => this.gossip.wake(),
      learn: () => {},
      mode: () => 'auto',
      isTranslated: (presence) => {
        const { caller } = this.sessions.get(presence.agent) ?? {}
        return caller !== this && caller?.isBehindNat === true && !this.isBehindNat
      },
      topicPeers: () => [...this.topics].flatMap((tag) => this.gossip.meshOf(tag)),
      neighboured: (id) => this.revocations.offer(id),
      ended: (id) => this.gossip.gone(id),
    })
    this.membership = membership
    this.gossip = new Gossip({
      clock,
      random,
      verify,
      sleepsWhenIdle: true,
      ...boundedGossipPeers(agent, membership),
      send: (to, message) => this.#send('gossip', to, message),
    })
    this.verifier = new CertificateVerifier({
      clock,
      anchors: [parts.anchor],
      policy: { profile: 'plain' },
    })
    this.revocations = new RevocationSpread({
      clock,
      neighbours: () => membership.neighbours(),
      lists: () => this.verifier.verifiedCrls,
      take: (list) => void this.verifier.updateCrl(list),
      send: (to, message) => this.#send('revocations', to, message),
    })
    parts.sessions.add(this)
    this.#listen(everybodyTag)
    for (const part of [membership, this.gossip, this.revocations]) part.start()
  }

  subscribe(tag: TopicTag): void {
    this.topics.add(tag)
    this.#listen(tag)
    this.membership.announce()
  }

  publish(to: Uint8Array, payload: Uint8Array): void {
    const { clock, random } = this.#parts.simulation.host(this.name)
    const tag = tagOf(to)
    const send = () => {
      const head = { version: 1, id: random.fill(new Uint8Array(16)), from: this.keys.publicKey }
      const message = { ...head, to, type: 'data', timestampMs: clock.wallMs(), payload }
      this.gossip.publish(tag, sealEnvelope(message, this.keys))
    }
    const hasPeers = tag === everybodyTag || this.gossip.meshOf(tag).length > 0
    if (hasPeers || !this.membership.finder.prepare(topicKey(tag), send)) send()
  }

  /** It says goodbye, its process is killed, or its host loses power. */
  stop(how: 'left' | 'killed' | 'powerless'): void {
    const { sessions, simulation } = this.#parts
    this.stoppedMs = simulation.nowMs
    if (how === 'left') void this.membership.leave()
    sessions.stop(this, how === 'powerless' ? 'powerless' : 'ended')
    for (const part of [this.membership, this.gossip, this.revocations]) part.close()
    simulation.host(this.name).crash()
  }

  connected(agent: AgentId): void {
    this.membership.connected(agent)
  }

  disconnected(agent: AgentId, wasIdle: boolean): void {
    this.membership.disconnected(agent, wasIdle)
  }

  needs(agent: AgentId): boolean {
    return this.membership.isWatched(agent)
  }

  findRoute(agent: AgentId, done: (isFound: boolean) => void): void {
    const { finder } = this.membership
    finder.locate(agent, () => done(finder.attachments(agent).length > 0))
  }

  #listen(tag: TopicTag): void {
    this.gossip.listen(tag, {
      handle: ({ envelope }) => this.#parts.delivered(this, envelope.payload),
    })
  }

  #send(receiver: Receiver, to: AgentId, message: Uint8Array): void {
    const { sessions } = this.#parts
    sessions.send(to, {
      from: this,
      bytes: message.length,
      deliver: () => {
        const member = sessions.endpoints.get(to) as SimulatedMember
        if (member.state === 'up') member[receiver].receive(this.agent, message)
      },
      failed: () =>
        receiver === 'membership' ? this.membership.unreachable(to) : this.membership.doubt(to),
    })
  }
}
