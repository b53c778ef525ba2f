// Replaces sessions that lead through other agents with direct ones, by punching holes through the
// routers of both sides (docs/guides/networks/nat-traversal.md). The side that has dialled makes an offer in the session, the
// other answers with its own, and both probe. The session then moves without losing a message.

import { hasReason, type Logger, RecentMap, type Timer, TokenBucket } from '@myelin/base'
import type { PeerInfo } from '@myelin/connections'
import { type Family, ipEndpointOf, isIndirect, isProbed, Refusal } from '@myelin/connections'
import { hkdfExtract, wipe } from '@myelin/crypto'
import type { Fabric, Received } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { Hole } from './hole.ts'
import {
  fullProbesMark,
  type Observe,
  type Offer,
  observeType,
  offerType,
} from './hole-messages.ts'
import type { HolePort } from './hole-ports.ts'
import { holeStream } from './hole-stream.ts'
import type { HoleTransport } from './hole-transport.ts'
import * as limits from './limits.ts'
import { NatProfile, type NatProfileParts, neighbourOf } from './nat-profile.ts'
import type { NatReport } from './nat-type.ts'
import { Observer } from './observer.ts'
import { failureOf, type PunchWay, punch } from './punch.ts'
import { reasonOf } from './reason.ts'

/** The parts of `HolePunching`. */
export interface HolePunchingParts extends NatProfileParts {
  readonly agent: Pick<
    Fabric,
    'id' | 'types' | 'peers' | 'request' | 'handle' | 'move' | 'watchPeers'
  >
  readonly transport: HoleTransport
  readonly logger: Logger
  /** Whether this agent exchanges packets with the address. */
  admits(address: string): boolean
}

/** The result of the latest attempt to punch a hole to a peer. */
export type PunchOutcome =
  | { readonly isOpen: true; readonly way: PunchWay; readonly tookMs: number }
  | { readonly isOpen: false; readonly reason: string }

/** What an agent knows about the routers between it and its peers (docs/guides/networks/nat-traversal.md). */
export interface AgentNat {
  /** Asks directly connected agents how this one looks from outside. The answer is kept for a minute. */
  report(): Promise<NatReport>
  /** Undefined if no hole was tried. */
  outcome(peer: AgentId): PunchOutcome | undefined
}

/** If both sides make an offer at once, the one with the higher id gives way. */
const hasPrecedence = 'it makes an attempt itself'
const smallMtu = `only small probes came through; the MTU of the path may be too small for ${limits.packetBytesMax} bytes`

interface PeerState {
  readonly rate: TokenBucket
  outcome?: PunchOutcome
  failures: number
  retry?: Timer | undefined
}

interface Meeting {
  readonly peer: AgentId
  readonly port: HolePort
  readonly own: Offer
  readonly theirs: Offer
  readonly isInitiator: boolean
  readonly startedMs: number
}

/** Punches holes for an agent, and observes its peers for theirs. */
export class HolePunching implements AgentNat, Disposable {
  readonly #parts: HolePunchingParts
  readonly #closing = new AbortController()
  readonly #open = new DisposableStack()
  readonly #natProfile: NatProfile
  readonly #guesses: TokenBucket
  readonly #peers = new RecentMap<AgentId, PeerState>(limits.peersMax)
  /** Peers for which an attempt is due, and those whose own attempt runs. */
  readonly #due = new Set<AgentId>()
  readonly #answering = new Set<AgentId>()
  /** One attempt runs at a time, because each uses up ports that the next would predict. */
  #trying: AgentId | undefined

  constructor(parts: HolePunchingParts) {
    const { agent, ports, clock } = parts
    this.#parts = parts
    this.#natProfile = new NatProfile(parts, this.#closing.signal)
    this.#guesses = new TokenBucket(limits.guessRate, clock.monotonicMs())
    const observer = this.#open.use(new Observer(ports, clock))
    const observe = ({ from, payload }: Received<Observe>) => {
      this.#meter(from)
      const session = this.#sessionWith(from)
      const caller = session && neighbourOf(session)
      if (caller === undefined) throw new Refusal('the session is not a direct one')
      return observer.observe(payload, caller)
    }
    agent.types.register(observeType)
    agent.types.register(offerType)
    this.#open.use(agent.handle(observeType.name, observe))
    this.#open.use(agent.handle(offerType.name, (offer: Received<Offer>) => this.#answer(offer)))
    this.#open.use(
      agent.watchPeers((event) => event.kind === 'connected' && this.#watch(event.peer)),
    )
    for (const peer of agent.peers()) this.#watch(peer)
  }

  report(): Promise<NatReport> {
    return this.#natProfile.report()
  }

  outcome(peer: AgentId): PunchOutcome | undefined {
    return this.#peers.peek(peer)?.outcome
  }

  [Symbol.dispose](): void {
    this.#closing.abort()
    this.#open.dispose()
    for (const { retry } of this.#peers.values()) retry?.cancel()
  }

  #watch(peer: PeerInfo): void {
    const isWanted = isIndirect(peer) && peer.direction === 'out'
    if (isWanted && this.#stateOf(peer.agent).retry === undefined) this.#due.add(peer.agent)
    if (this.#due.size > 0) void this.#work()
  }

  async #work(): Promise<void> {
    if (this.#trying !== undefined) return
    for (const peer of this.#due) {
      const session = this.#sessionWith(peer)
      const isWanted = session !== undefined && isIndirect(session)
      const families = this.#natProfile.families()
      // Without an observer the peer stays due, until another session begins.
      if (this.#closing.signal.aborted || (isWanted && families.length === 0)) return
      this.#trying = peer
      if (isWanted) await this.#attempt(peer, families)
      this.#trying = undefined
      this.#due.delete(peer)
    }
  }

  async #attempt(peer: AgentId, families: readonly Family[]): Promise<void> {
    for (const family of this.#answering.has(peer) ? [] : families) {
      try {
        await this.#initiate(peer, family)
        return
      } catch (error) {
        // The peer's own attempt may have succeeded meanwhile.
        const session = this.#sessionWith(peer)
        if (this.#closing.signal.aborted || (session && !isIndirect(session))) return
        if (hasReason(error, 'attempt_running')) break
        this.#note(peer, { isOpen: false, reason: reasonOf(error) })
      }
    }
    this.#retryLater(peer)
  }

  #retryLater(peer: AgentId): void {
    const { clock, random } = this.#parts
    const state = this.#stateOf(peer)
    if (state.retry !== undefined) return
    const [chance = 0] = random.fill(new Uint8Array(1))
    const pauseMs = Math.min(limits.retryMsMin * 4 ** state.failures, limits.retryMsMax)
    state.failures += 1
    state.retry = clock.setTimer(pauseMs * (1 + chance / 512), () => {
      state.retry = undefined
      this.#due.add(peer)
      void this.#work()
    })
  }

  async #initiate(peer: AgentId, family: Family): Promise<void> {
    const { agent, transport, clock } = this.#parts
    const startedMs = clock.monotonicMs()
    const { offer: own, port } = await this.#natProfile.offer(family)
    const options = { timeoutMs: limits.answerMs, signal: this.#closing.signal }
    const theirs = (await agent.request(peer, offerType.name, own, options)).payload as Offer
    this.#check(theirs, family)
    const hole = await this.#meet({ peer, port, own, theirs, isInitiator: true, startedMs })
    const failed = (reason: string) => {
      if (this.#closing.signal.aborted || this.#sessionWith(peer) === undefined) return
      // Only a hole that has lasted ends the backoff, since each failure delays messages.
      if (clock.monotonicMs() - startedMs > limits.lastingMs) this.#stateOf(peer).failures = 0
      this.#note(peer, { isOpen: false, reason })
      this.#retryLater(peer)
    }
    const stream = holeStream(hole, clock, { failed })
    using _offered = transport.offer(stream)
    await agent.move(peer, [stream.remoteAddress])
  }

  async #answer({ from: peer, payload: theirs }: Received<Offer>): Promise<Offer> {
    const { agent, transport, clock } = this.#parts
    const family = ipEndpointOf(theirs.seen)?.family ?? 4
    this.#meter(peer)
    const session = this.#sessionWith(peer)
    // An onion route hides the addresses of this agent, and an offer would reveal them.
    if (session === undefined || !isIndirect(session))
      throw new Refusal('the session leads through no tunnel and no relay')
    if (this.#trying === peer && agent.id < peer)
      throw new Refusal(hasPrecedence, { reason: 'attempt_running' })
    if (this.#answering.has(peer) || this.#answering.size >= limits.offersMax)
      throw new Refusal('too many attempts are running')
    this.#answering.add(peer)
    const fail = (error: unknown) => {
      this.#answering.delete(peer)
      if (!this.#closing.signal.aborted)
        this.#note(peer, { isOpen: false, reason: reasonOf(error) })
    }
    try {
      const startedMs = clock.monotonicMs()
      this.#check(theirs, family)
      const { offer: own, port } = await this.#natProfile.offer(family)
      const local = [...own.local.slice(0, limits.localAddressesMax - 1), fullProbesMark]
      const answer = { ...own, local, secret: own.secret.slice() }
      this.#meet({ peer, port, own, theirs, isInitiator: false, startedMs }).then((hole) => {
        this.#answering.delete(peer)
        transport.accept(holeStream(hole, clock, { graceMs: limits.moveGraceMs }))
      }, fail)
      return answer
    } catch (error) {
      fail(error)
      throw new Refusal(reasonOf(error))
    }
  }

  /** Resolves with the open hole, and rejects with the reason why there is none. */
  async #meet({ peer, port, own, theirs, isInitiator, startedMs }: Meeting): Promise<Hole> {
    const { clock, random, admits } = this.#parts
    const [first, second] = isInitiator ? [own, theirs] : [theirs, own]
    const secret = hkdfExtract('sha256', second.secret, first.secret)
    wipe(own.secret)
    const hole = new Hole({ secret, isInitiator, port, clock, random, admits })
    try {
      const shared = { guesses: this.#guesses, signal: this.#closing.signal }
      const way = await punch({ ...this.#parts, ...shared, hole, own, peer: theirs, isInitiator })
      if (way === undefined) throw new Error(hole.hasEchoed ? smallMtu : failureOf(own, theirs))
      this.#note(peer, { isOpen: true, way, tookMs: clock.monotonicMs() - startedMs })
      return hole
    } catch (error) {
      hole[Symbol.dispose]()
      throw error
    }
  }

  #check({ seen }: Offer, family: Family): void {
    if (!isProbed(seen, family) || !this.#parts.admits(seen))
      throw new Error('the peer has offered an address to which this agent sends nothing')
  }

  #meter(peer: AgentId): void {
    if (!this.#stateOf(peer).rate.take(1, this.#parts.clock.monotonicMs()))
      throw new Refusal('it is asked too often')
  }

  #note(peer: AgentId, outcome: PunchOutcome): void {
    this.#stateOf(peer).outcome = outcome
    const event = outcome.isOpen ? 'hole-punched' : 'hole-not-punched'
    this.#parts.logger.log('debug', event, { agent: peer, ...outcome })
  }

  #sessionWith(peer: AgentId) {
    return this.#parts.agent.peers().find(({ agent }) => agent === peer)
  }

  #stateOf(peer: AgentId): PeerState {
    const nowMs = this.#parts.clock.monotonicMs()
    const rate = () => new TokenBucket(limits.peerRate, nowMs)
    return this.#peers.take(peer, () => ({ rate: rate(), failures: 0 }))
  }
}
