// Joins a membership to the agent's sessions and trust: it carries the messages, reports sessions
// that begin and end, and keeps out the agents that this one no longer trusts.

import { type Clock, choreClock, type Logger, MyelinError, RecentMap } from '@myelin/base'
import type { CoreConfiguration } from '@myelin/config'
import type { Received } from '@myelin/fabric'
import type { FeatureHome } from '@myelin/feature'
import { registerBytes } from '@myelin/feature'
import { allows } from '@myelin/guard'
import type { AgentId, TrustChange } from '@myelin/identity'
import type { BoundedMembership, Membership, MembershipParts } from '@myelin/overlay'
import { darkTransportName } from '@myelin/transport/hidden-address'
import { LossySender } from './lossy-sender.ts'
import { MemberRecall } from './member-recall.ts'
import type { MeshHost } from './mesh-host.ts'
import { Silence } from './silence.ts'

export type AnyMembership = Membership | BoundedMembership

type Message = Received<Uint8Array>

export interface MemberLinkParts {
  readonly agent: MeshHost
  readonly configuration: CoreConfiguration
  readonly home: FeatureHome
  readonly clock: Clock
  readonly logger: Logger
  membership(): AnyMembership
  unreachable(agent: AgentId): void
}

const typeNames = { full: 'mesh-members', bounded: 'mesh-routing' } as const
/**
 * Limits for messages that wait for the session with one member, and with all. Further ones are
 * dropped, which membership tolerates.
 */
const waiting = { messagesMax: 16, bytesMax: 4 * 1024 * 1024 } as const
const evictedMax = 1024
/** With a bounded view, so many of the peers from before a restart are tried. Most will have no session with it again. */
const rememberedSeedsMax = 8

export class MemberLink implements Disposable {
  readonly silence: Silence
  readonly recall: MemberRecall
  readonly #parts: MemberLinkParts
  readonly #isBounded: boolean
  readonly #type: string
  readonly #sender: LossySender
  /** Members that this agent no longer trusts. News about them is ignored. */
  readonly #evicted = new RecentMap<AgentId, true>(evictedMax)
  readonly #open = new DisposableStack()

  constructor(parts: MemberLinkParts) {
    const { agent, configuration, clock, unreachable } = parts
    this.#parts = parts
    this.#isBounded = configuration.mesh.view === 'bounded'
    this.#type = typeNames[configuration.mesh.view]
    this.silence = new Silence(clock)
    for (const type of [typeNames.full, this.#type]) registerBytes(agent.fabric, type)
    // A full pool, or a session that is being replaced, says nothing about the member.
    const failed = (to: AgentId, error: unknown) => {
      const isOwn = error instanceof MyelinError && error.code.startsWith('FABRIC_POOL_')
      if (!isOwn && !agent.fabric.isConnected(to)) unreachable(to)
    }
    const sending = { type: this.#type, priority: 'high', failed } as const
    this.#sender = new LossySender(agent.fabric, { ...sending, ...waiting })
    this.recall = this.#open.use(
      new MemberRecall({
        clock: choreClock(clock),
        probeMs: configuration.mesh.probeMs,
        hasFailed: (id) => parts.membership().member(id)?.state === 'failed',
        isConnected: (id) => agent.fabric.isConnected(id),
        isRefused: (id) => !this.#mayExchange(id),
        greet: (id, isFirst) => {
          if (isFirst) this.silence.met(id)
          parts.membership().greet(id)
        },
      }),
    )
  }

  /** What a membership needs of sessions and trust. */
  get ports(): Pick<MembershipParts, 'admits' | 'canCall' | 'progress' | 'send'> {
    const { fabric } = this.#parts.agent
    return {
      send: (to, message) => {
        if (this.silence.allows(to)) this.#sender.send(to, message)
      },
      admits: ({ agent }) => this.#evicted.peek(agent) === undefined,
      canCall: ({ agent }) => this.canCall(agent),
      progress: (id) => (fabric.sessionsWith(id)[0]?.outageMs ? fabric.transferredBytes(id) : 0),
    }
  }

  listen(): void {
    const { agent, home } = this.#parts
    this.#open.use(agent.fabric.handle(this.#type, (message: Message) => this.#take(message)))
    if (this.#isBounded)
      this.#open.use(agent.fabric.handle(typeNames.full, this.#reportOtherView()))
    this.#open.use(this.#watchPeers())
    this.#open.use(home.trust.watch((id, _before, change) => this.#trustChanged(id, change)))
  }

  /** Greets the peers that this agent has, and those that it had before its restart. */
  enter(): void {
    const { agent, membership } = this.#parts
    for (const { agent: id, transport } of agent.fabric.peers())
      if (transport !== darkTransportName) this.#connected(id)
    const known = agent.peerMemory.list().filter((peer) => this.canCall(peer.agent))
    const joined = known.filter(({ isJoined }) => isJoined)
    // A member that connects to us may not know our current address yet, so we also connect to those that we knew.
    for (const { agent: id } of this.#isBounded
      ? [...joined, ...known.slice(-rememberedSeedsMax)]
      : known)
      membership().join(id)
  }

  /** An agent that does not know us would refuse us and count the attempt as suspicious. */
  canCall(id: AgentId): boolean {
    return this.#parts.home.trust.get(id) === undefined
      ? this.#parts.agent.security.access.admitsUnknown
      : this.#mayBeTold(id)
  }

  [Symbol.dispose](): void {
    this.#open.dispose()
  }

  #take({ payload, from }: Message): void {
    this.silence.heard(from)
    const taken = this.#parts.membership().receive(from, payload)
    if (taken.ok || taken.fault === 'peer_muted') return
    const [kind, severity, detail] = ['membership-invalid', 'warning', taken.fault] as const
    this.#parts.agent.security.log.record({ kind, severity, agent: from, detail })
  }

  #reportOtherView(): (message: Message) => void {
    const { logger } = this.#parts
    const reported = new RecentMap<AgentId, true>(evictedMax)
    const mend = 'set mesh.view to bounded at that agent too, and restart it'
    return ({ from: agent }) => {
      if (!reported.peek(agent)) logger.log('warn', 'mesh-view-differs', { agent, mend })
      reported.take(agent, () => true)
    }
  }

  /** Our own rules may keep a peer out of the mesh, because a relay, for example, need not be a member. */
  #mayBeTold(id: AgentId): boolean {
    const { agent } = this.#parts
    const roles = agent.security.access.judge.storedRoles(id)
    return (
      roles === undefined ||
      allows(agent.security.access.guard.rules.policy, roles, 'receives', this.#type)
    )
  }

  #mayExchange(id: AgentId): boolean {
    const { fabric } = this.#parts.agent
    const { access } = this.#parts.agent.security
    if (!fabric.isConnected(id)) return this.canCall(id)
    const mayHear = fabric.audience.includes(id, { type: this.#type }) === true
    return mayHear && access.judge.gateOf(id)?.maySend(this.#type) === true
  }

  #watchPeers(): Disposable {
    const { agent, membership } = this.#parts
    return agent.fabric.watchPeers((event) => {
      if (event.kind === 'connected') {
        // A dark domain is no member, and the members must not learn of it.
        if (event.peer.transport !== darkTransportName) this.#connected(event.peer.agent)
      } else if (event.kind === 'disconnected' && !agent.fabric.isConnected(event.agent)) {
        const wasIdle = /^SESSION_(?:GOING_AWAY|CLOSED)$/.test(event.code)
        const told: Pick<BoundedMembership, 'disconnected'> = membership()
        told.disconnected(event.agent, wasIdle)
      }
    })
  }

  /** Every peer with a session may be a member too. One that is not ignores the message. */
  #connected(id: AgentId): void {
    this.recall.add(id)
    if (!this.#mayBeTold(id)) return
    const membership = this.#parts.membership()
    // It has a session, so whatever kept it out has ended.
    this.#evicted.delete(id)
    this.silence.met(id)
    membership.connected(id)
    if (membership.member(id) === undefined) membership.greet(id)
  }

  #trustChanged(id: AgentId, change: TrustChange): void {
    // A bounded view meets few members again, and a pass that it saw a month ago has long been renewed.
    if (change === 'lapsed' && this.#isBounded && this.#parts.agent.security.access.admitsUnknown)
      return
    if (change !== 'added') {
      this.#evicted.take(id, () => true)
      this.#parts.membership().evict(id)
    } else if (this.#evicted.peek(id) !== undefined) this.#readmit(id)
    else this.recall.add(id, { mayDial: true })
  }

  /** The other members have no news of it, so we ask the agent itself. */
  #readmit(id: AgentId): void {
    this.#evicted.delete(id)
    if (this.canCall(id)) this.#parts.membership().join(id)
  }
}
