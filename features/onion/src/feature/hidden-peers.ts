// The peers with which an agent talks over onion routes only. Both ends call each other in no other way, and the one
// that has built a route says so in each new session: to the other, the session looks like any that comes in a tunnel.

import { type Clock, describeError, type Logger, Mutex, type Timer } from '@myelin/base'
import type { Fabric, HiddenRoutes, PeerInfo } from '@myelin/fabric'
import { tunnelTransportName } from '@myelin/fabric'
import { peerFault, registerBytes } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { Session } from '@myelin/session'
import { TransportError } from '@myelin/transport'
import {
  darkTransportName,
  onionAddress,
  onionTransportName,
} from '@myelin/transport/hidden-address'

/** The type of the streams between two agents on a route. */
export const onionStreamType = 'onion'
/** Asks a peer to hide the connection on its side, too. */
export const wishType = 'onion-peer'
const wishes = { unhide: 0, hide: 1 } as const
/** A move ends with any new session, such as one that was being dialled already or that the peer has opened. */
const movesMax = 4
/** How long a direct session may finish its work after a move, in ms; and how often that is granted again to requests and queued messages. */
const lingerMs = 2000
const lingersMax = 15

/** The hidden peers as they outlast a restart. */
export interface HiddenStore {
  list(): Promise<readonly AgentId[]>
  set(peer: AgentId, isHidden: boolean): Promise<void>
}

export interface HiddenPeersParts {
  readonly logger: Logger
  readonly clock: Clock
  readonly store: HiddenStore
  /** The setting `onion.hide`, which neither a command nor the peer can lift. */
  readonly configured: readonly AgentId[]
  agent(): Fabric
}

export class HiddenPeers implements HiddenRoutes, Disposable {
  readonly #parts: HiddenPeersParts
  readonly #open = new DisposableStack()
  readonly #hidden = new Set<AgentId>()
  /** Sessions in which the peer has said that it calls over a route. */
  readonly #declared = new WeakSet<Session>()
  readonly #moving = new Map<AgentId, Promise<PeerInfo>>()
  /** Peers that stay hidden only if their first route can be built. */
  readonly #tentative = new Set<AgentId>()
  /** Peers that are being told that the hiding ends. */
  readonly #lifting = new Set<AgentId>()
  /** Wishes to hide that have no answer yet. In another session, a later message could overtake them. */
  readonly #declaring = new Map<Promise<void>, AgentId>()
  readonly #stored = new Set<AgentId>()
  /** For peers whose direct sessions are about to end. */
  readonly #lingering = new Map<AgentId, Timer>()
  readonly #storeMutex = new Mutex()
  #isListening = false

  constructor(parts: HiddenPeersParts) {
    this.#parts = parts
  }

  get peers(): readonly AgentId[] {
    return [...this.#hidden]
  }

  has(peer: AgentId): boolean {
    return this.#hidden.has(peer)
  }

  /** Whether a peer is hidden, and stays so if the route that is being built fails. */
  isSettled(peer: AgentId): boolean {
    return this.#hidden.has(peer) && (!this.#tentative.has(peer) || this.#isDeclared(peer))
  }

  /** Hides the peers of earlier runs and of the settings. Call it before the agent listens or calls. */
  async load(): Promise<void> {
    const { store, configured } = this.#parts
    for (const peer of await store.list()) this.#stored.add(peer)
    for (const peer of [...this.#stored, ...configured]) this.#keep(peer)
    if (this.#hidden.size > 0) this.listen()
  }

  /** Whether others can see a connection with a hidden peer that is not about to end. */
  isExposed(peer: AgentId): boolean {
    const isEnding = this.#moving.has(peer) || this.#lingering.has(peer)
    return !isEnding && this.#directSessions(peer).length > 0
  }

  /** Does what peers wish, and watches the sessions with those that are hidden. */
  listen(): void {
    if (this.#isListening) return
    this.#isListening = true
    const agent = this.#parts.agent()
    registerBytes(agent, wishType)
    this.#open.use(
      agent.handle(wishType, async ({ from, payload }) => {
        const answer = (payload as Uint8Array).slice(0, 1)
        await this.#obey(from, answer[0] === wishes.hide)
        return answer
      }),
    )
    this.#open.use(
      agent.watchPeers((event) => {
        if (event.kind === 'connected') this.#connected(event.peer)
      }),
    )
  }

  carries(session: Session): boolean {
    if (session.transport === darkTransportName) return true
    const isRouted = session.transport === onionTransportName || this.#declared.has(session)
    return isRouted && this.#hidden.has(session.peer.agent)
  }

  /** Moves the session with a peer to a new route, without losing a message. If that fails, nothing changes. */
  open(peer: AgentId): Promise<PeerInfo> {
    // A dark domain has routes of its own, and must not be called by its id.
    if (this.#isDark(peer)) return this.#parts.agent().connect(peer)
    const moving =
      this.#moving.get(peer) ?? this.#move(peer).finally(() => this.#moving.delete(peer))
    this.#moving.set(peer, moving)
    return moving
  }

  /** Does the same in the background, if there is a session. */
  renew(peer: AgentId): void {
    if (!this.#hidden.has(peer) || !this.#parts.agent().isConnected(peer)) return
    this.open(peer).catch((error) => {
      this.#parts.logger.log('debug', 'onion-route-stays', { peer, reason: describeError(error) })
    })
  }

  /** Lets both ends call each other in any way again, and moves the session there. */
  async close(peer: AgentId): Promise<void> {
    if (this.#parts.configured.includes(peer))
      throw peerFault(
        `${peer} is in the setting onion.hide; remove it there, and restart the agent`,
      )
    await this.#moving.get(peer)?.catch(() => {})
    if (this.#isDark(peer)) return
    const agent = this.#parts.agent()
    const wasHidden = this.#hidden.has(peer)
    this.#lifting.add(peer)
    await this.#declarationsTo(peer)
    await this.#tell(peer, wishes.unhide).catch(() => {})
    this.#lifting.delete(peer)
    await this.drop(peer)
    // If no address answers, the session stays on its route.
    if (wasHidden && agent.isConnected(peer))
      await agent.move(peer, agent.known(peer)?.addresses ?? []).catch(() => {})
  }

  /** Ends the hiding on this side alone. Resolves with false if the peer was not hidden, or stays so by the setting. */
  async drop(peer: AgentId): Promise<boolean> {
    const wasHidden = this.#hidden.has(peer)
    const stored = this.#store(peer, false)
    if (wasHidden) this.#forget(peer)
    await stored
    return wasHidden && !this.#hidden.has(peer)
  }

  [Symbol.dispose](): void {
    for (const timer of this.#lingering.values()) timer.cancel()
    this.#open.dispose()
  }

  async #move(peer: AgentId): Promise<PeerInfo> {
    const address = onionAddress(peer)
    const wasHidden = this.#hidden.has(peer)
    this.listen()
    // From here on, nothing in this agent begins a direct call.
    this.#keep(peer)
    if (!wasHidden) this.#tentative.add(peer)
    try {
      for (let moves = 0; moves < movesMax; moves += 1) {
        const info = await this.#parts.agent().move(peer, [address])
        const isOwn = info.transport === onionTransportName
        if (!isOwn && !this.#isDeclared(peer)) continue
        if (isOwn) await this.#declare(peer)
        // The peer may have been removed, or have lifted the hiding, in the meantime.
        await this.#store(peer, this.#hidden.has(peer))
        this.#endDirect(peer)
        return info
      }
      throw unreachable(address, 'the peer keeps calling in other ways')
    } catch (error) {
      if (!wasHidden && !this.#isDeclared(peer)) {
        this.#forget(peer)
        this.#parts.agent().mailbox.pathsChanged(peer)
      }
      throw error
    } finally {
      this.#tentative.delete(peer)
    }
  }

  #connected({ agent: peer, transport }: PeerInfo): void {
    if (!this.#hidden.has(peer) || this.#moving.has(peer)) return
    // The peer has to know that this session is a route, and may have forgotten that it is hidden.
    if (transport === onionTransportName) this.#declare(peer).catch(() => {})
    else if (transport !== tunnelTransportName) this.renew(peer)
  }

  async #obey(peer: AgentId, isHidden: boolean): Promise<void> {
    if (this.#isDark(peer)) return
    const session = this.#parts.agent().sessionsByPeer().get(peer)
    if (isHidden && session?.transport === tunnelTransportName) this.#declared.add(session)
    if (isHidden) this.#keep(peer)
    else this.#forget(peer)
    if (isHidden) this.#endDirect(peer)
    await this.#store(peer, isHidden).catch((error) => {
      this.#parts.logger.log('warn', 'onion-hiding-not-stored', { reason: describeError(error) })
    })
    // The peer lifts the hiding when it has the answer, so no wish to hide may arrive after that.
    if (!isHidden) await this.#declarationsTo(peer)
  }

  /** Changes reach the store in their order. */
  #store(peer: AgentId, isHidden: boolean): Promise<void> {
    const isKept = isHidden && !this.#parts.configured.includes(peer)
    return this.#storeMutex.run(async () => {
      if (isKept && this.#stored.has(peer)) return
      // Another process may have stored a peer of which this one does not know.
      await this.#parts.store.set(peer, isKept)
      if (isKept) this.#stored.add(peer)
      else this.#stored.delete(peer)
    })
  }

  /** A replaced session ends by itself only when it is quiet, which a stream in it, such as another route, prevents. */
  #endDirect(peer: AgentId, turn = 1): void {
    if (this.#lingering.has(peer) || this.#directSessions(peer).length === 0) return
    const timer = this.#parts.clock.setTimer(lingerMs, () => {
      this.#lingering.delete(peer)
      if (!this.#hidden.has(peer)) return
      const direct = this.#directSessions(peer)
      const isBusy = direct.some(({ stats }) => stats.requestsPending + stats.queuedBytes > 0)
      if (isBusy && turn < lingersMax) return this.#endDirect(peer, turn + 1)
      for (const session of direct) void session.close('SESSION_GOING_AWAY', 'replaced')
    })
    this.#lingering.set(peer, timer)
  }

  /** A route that is ready only after the hiding was lifted must not make the peer hide again. */
  async #declare(peer: AgentId): Promise<void> {
    if (!this.#hidden.has(peer) || this.#lifting.has(peer)) return
    const told = this.#tell(peer, wishes.hide)
    this.#declaring.set(told, peer)
    await told.finally(() => this.#declaring.delete(told))
  }

  async #declarationsTo(peer: AgentId): Promise<void> {
    await Promise.allSettled(
      [...this.#declaring].flatMap(([told, to]) => (to === peer ? [told] : [])),
    )
  }

  async #tell(peer: AgentId, wish: number): Promise<void> {
    this.listen()
    await this.#parts.agent().request(peer, wishType, Uint8Array.of(wish))
  }

  /** A tunnel may be a route that the peer has not declared yet. */
  #directSessions(peer: AgentId): readonly Session[] {
    const sessions = this.#parts.agent().sessionsWith(peer)
    return sessions.filter((one) => !this.carries(one) && one.transport !== tunnelTransportName)
  }

  #isDeclared(peer: AgentId): boolean {
    const session = this.#parts.agent().sessionsByPeer().get(peer)
    return session !== undefined && this.#declared.has(session)
  }

  #isDark(peer: AgentId): boolean {
    return this.#parts.agent().hiding.routeTo(peer) === 'dark'
  }

  #keep(peer: AgentId): void {
    this.#parts.agent().pin(peer, [onionAddress(peer)])
    this.#hidden.add(peer)
  }

  #forget(peer: AgentId): void {
    if (this.#parts.configured.includes(peer)) return
    this.#hidden.delete(peer)
    this.#parts.agent().pin(peer)
  }
}

export function unreachable(address: string, reason: string, cause?: unknown): TransportError {
  const message = `cannot dial ${address}: ${reason}`
  return new TransportError('TRANSPORT_UNREACHABLE', message, { cause, kind: 'recoverable' })
}
