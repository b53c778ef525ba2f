// An agent's part in a mesh with bounded views (docs/guides/networks/large-meshes.md): it joins the
// membership to the agent's sessions, so that a call to a member that it does not know finds it.

import { type Clock, choreClock, type Random, withDeadline } from '@myelin/base'
import type { CoreConfiguration } from '@myelin/config'
import type { PeerEvent } from '@myelin/fabric'
import type { HealthLine, MemberLookups } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import {
  agentKey,
  BoundedMembership,
  type BoundedParts,
  type Key,
  type Member,
  type MembershipParts,
  tagOf,
  topicId,
  topicKey,
} from '@myelin/overlay'
import { tunnelTarget } from '@myelin/transport'
import type { MeshHost } from '../mesh-host.ts'
import { MeshNames } from './mesh-names.ts'
import { isTranslated, routingModeOf } from './reachability.ts'
import { spreadRevocations } from './revocations.ts'

export interface BoundedViewParts extends Pick<BoundedParts, 'ended' | 'searched' | 'topicPeers'> {
  readonly agent: MeshHost
  readonly configuration: CoreConfiguration
  readonly clock: Clock
  readonly random: Random
  /** What both kinds of membership need. */
  readonly membership: MembershipParts
}

/** A member without hubs that has just started is not reported for being alone, in ms. */
const settlingMs = 15_000

export class BoundedView implements MemberLookups, Disposable {
  readonly membership: BoundedMembership
  readonly names: MeshNames
  readonly #parts: BoundedViewParts
  readonly #startedMs: number
  readonly #open = new DisposableStack()

  constructor(parts: BoundedViewParts) {
    const { agent, configuration, clock } = parts
    const { fabric } = agent
    this.#parts = parts
    this.#startedMs = clock.monotonicMs()
    const membership = new BoundedMembership({
      ...parts.membership,
      topicPeers: parts.topicPeers,
      ended: (id) => parts.ended?.(id),
      searched: () => parts.searched?.(),
      learn: ({ agent: id, addresses }) => fabric.learn({ agent: id, addresses, heardFrom: id }),
      mode: () => routingModeOf(configuration, fabric.addresses),
      isTranslated: (presence) => isTranslated(fabric.sessionsWith(presence.agent), presence),
      neighboured: (id) => revocations.offer(id),
    })
    this.membership = membership
    this.names = new MeshNames(membership.finder)
    const neighbours = () => membership.neighbours()
    const revocations = spreadRevocations({ agent, clock: choreClock(clock), neighbours })
    this.#open.use(revocations)
    this.#open.use(fabric.listenTo((id) => membership.isWatched(id)))
    this.#open.use(fabric.targets.locateWith((id) => this.locate(id)))
    this.#open.use(fabric.watchPeers((event) => this.#changed(event, revocations)))
  }

  locate(id: AgentId): Promise<void> {
    return new Promise((resolve) => this.membership.finder.locate(id, resolve))
  }

  /** Undefined if the known members with this key will do. */
  prepare(key: Key): Promise<void> | undefined {
    const { promise, resolve } = Promise.withResolvers<void>()
    return this.membership.finder.prepare(key, resolve) ? promise : undefined
  }

  /** The members with this key that answer. */
  living(key: Key, signal?: AbortSignal): Promise<Member[]> {
    const found = new Promise<Member[]>((resolve) => this.membership.finder.living(key, resolve))
    return withDeadline(found, { clock: this.#parts.clock, signal, what: 'the lookup' })
  }

  async isLiving(id: AgentId, signal?: AbortSignal): Promise<boolean> {
    return (await this.living(agentKey(id), signal)).some(({ agent }) => agent === id)
  }

  isPartial(topic: string | undefined): boolean {
    return topic === undefined || this.membership.finder.isCrowded(topicKey(tagOf(topicId(topic))))
  }

  health(): HealthLine[] {
    const neighbours = this.membership.neighbours().length
    const line = { check: 'neighbours', figures: { neighbours, ...this.membership.sizes } }
    const { clock, configuration } = this.#parts
    const hasHubs = configuration.discovery.bootstrap.length > 0
    const isStarting = !hasHubs && clock.monotonicMs() - this.#startedMs < settlingMs
    if (neighbours > 0 || isStarting)
      return [{ ...line, state: 'ok', says: `neighbours in the mesh: ${neighbours}` }]
    const says =
      'this agent has no neighbour in its mesh, so it finds no member and hears no broadcast'
    const mend =
      'check that a member in discovery.bootstrap runs, with the same mesh key or authority and the same mesh.view'
    return [{ ...line, state: 'warning', says, mend }]
  }

  [Symbol.dispose](): void {
    this.#open.dispose()
  }

  #changed(
    event: PeerEvent,
    revocations: Pick<ReturnType<typeof spreadRevocations>, 'offer'>,
  ): void {
    const { membership } = this
    // Only members have the address of a tunnel, and it is dialled last.
    if (event.kind === 'dial-failed' && tunnelTarget(event.address).ok)
      membership.doubt(event.agent)
    if (event.kind !== 'connected') return
    const { agent: id, direction } = event.peer
    const addresses = this.#parts.agent.fabric.known(id)?.record?.addresses ?? []
    if (!addresses.some((one) => tunnelTarget(one).ok)) return
    if (direction === 'out') membership.meet(id)
    // A newcomer needs the lists before it calls others, and an offer may have been lost with a session.
    if (direction === 'in' || membership.neighbours().includes(id)) revocations.offer(id)
  }
}
