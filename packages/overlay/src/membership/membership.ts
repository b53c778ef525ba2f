// The membership of a mesh: SWIM with Lifeguard, in which every claim is signed by its author. A
// member joins and leaves by its own claim. It counts as failed for each member that has waited in
// vain for it to refute an accusation.
//
// Pure: clock, random numbers, signatures and connections are passed in. Messages may be lost,
// repeated and reordered.

import { err, ok, type Result } from '@myelin/base'
import { type AgentId, agentIdOf } from '@myelin/identity'
import { isLiving } from '../member-state.ts'
import { accusationSigningBytes, sealAccusation } from './accusation.ts'
import { type Claim, ClaimBook, type ClaimFault, isAccusation } from './claims.ts'
import { Ledger } from './conduct.ts'
import { Exchange } from './exchange.ts'
import { clockSkewMs, refutationsInMessageMax } from './limits.ts'
import { LocalHealth } from './local-health.ts'
import { type Entry, MemberTable, memberOf } from './member-table.ts'
import { decodeMessage, type MembershipMessage } from './message.ts'
import { Neighbourhood } from './neighbourhood.ts'
import { OwnPresence } from './own-presence.ts'
import {
  type Member,
  type MembershipEvent,
  type MembershipParts,
  membershipDefaults,
} from './ports.ts'
import type { Presence } from './presence.ts'
import { Prober } from './prober.ts'
import { Rechecks } from './rechecks.ts'
import { Register } from './register.ts'
import { Voice } from './voice.ts'

/** Why a message was not accepted. */
export type MembershipFault = ClaimFault | 'message_malformed' | 'peer_muted'

/** How long after its start a member gets old news, in ms. */
const settlingMs = 10_000

/** Keeps track of the members of a mesh. */
export class Membership {
  readonly #parts: MembershipParts
  readonly #table: MemberTable
  readonly #book: ClaimBook
  readonly #ledger = new Ledger()
  readonly #health = new LocalHealth()
  readonly #neighbourhood: Neighbourhood
  readonly #own: OwnPresence
  readonly #voice: Voice
  readonly #register: Register
  readonly #prober: Prober
  readonly #rechecks: Rechecks
  readonly #exchange: Exchange
  #isClosed = false
  /** Whether what arrives now should be passed on. */
  #isNews = true
  #settledMs = Number.POSITIVE_INFINITY

  constructor(parts: MembershipParts) {
    const { agent, clock, random, signer, book = new ClaimBook(), admits = () => true } = parts
    this.#parts = parts
    this.#book = book
    const options = { ...membershipDefaults, ...parts.options }
    const table = new MemberTable(signer.publicKey)
    this.#table = table
    const mayCall = parts.canCall ?? (() => true)
    const neighbourhood = new Neighbourhood({ clock, table, mayCall })
    this.#neighbourhood = neighbourhood
    const neighbours = () => neighbourhood.all()
    const progress = parts.progress ?? (() => 0)
    const common = { clock, random, options, table, neighbours, progress }
    const voice = new Voice({
      ...common,
      isCurrent: (claim) => this.#register.isCurrent(claim),
      send: parts.send,
    })
    this.#voice = voice
    const prober = new Prober({
      ...common,
      health: this.#health,
      say: (to, kind, number, body) => voice.say(to, kind, { number, body }),
      silent: (entry) => this.#accuse(entry),
    })
    this.#prober = prober
    this.#rechecks = new Rechecks({
      ...common,
      ping: (to, claims) => voice.say(to, 'ping', { claims }),
    })
    this.#exchange = new Exchange({
      ...common,
      own: () => this.#own.current,
      canCall: (entry) => neighbourhood.canCall(entry),
      send: (to, kind, body, claims) => voice.say(to, kind, { body, claims }),
    })
    this.#register = new Register({
      ...common,
      ledger: this.#ledger,
      admits,
      tell: (event) => this.#tell(event),
      spread: (claim) => this.#isNews && voice.spread(claim),
      doubt: (entry) => prober.hurry(entry),
      returned: (returned) => this.#exchange.beginSoon(returned),
    })
    const { describe } = parts
    const changed = (presence: Presence, old?: Presence) => this.#announced(presence, old)
    this.#own = new OwnPresence({ agent, signer, clock, describe, changed })
  }

  /** Signs this agent's presence and starts to probe others. */
  start(): void {
    this.#settledMs = this.#parts.clock.monotonicMs() + settlingMs
    this.#own.announce()
    this.#prober.start()
    this.#exchange.start()
  }

  /** Enters through an agent that is a member or will become one. */
  join(agent: AgentId): void {
    this.#exchange.enter(agent)
  }

  /** Compares the known members with a peer that may be a member. */
  greet(agent: AgentId): void {
    this.#exchange.begin(agent)
  }

  /** Call this when the information about this agent has changed. */
  announce(): void {
    this.#own.announce()
  }

  /** Says goodbye to all neighbours, which tell the others. */
  async leave(): Promise<void> {
    await this.#own.announce(true)
  }

  /** The incarnation of this agent's presence; 0 before the first one is signed. */
  get incarnation(): number {
    return this.#own.current?.incarnation ?? 0
  }

  /** Lists all known members except this agent. */
  members(): Member[] {
    return Array.from(this.#table.entries(), memberOf)
  }

  /** The number of living members, as far as known. */
  get living(): number {
    return this.#table.living
  }

  member(agent: AgentId): Member | undefined {
    const entry = this.#table.get(agent)
    return entry && memberOf(entry)
  }

  /**
   * The members that this agent watches and informs. Their number grows with the logarithm of the
   * members.
   */
  neighbours(): AgentId[] {
    return this.#neighbourhood.all().map(({ presence }) => presence.agent)
  }

  /** Lists living members that have subscribed to a topic. */
  listeners(tag: string): Member[] {
    const found: Member[] = []
    for (const entry of this.#table.entries())
      if (isLiving(entry) && entry.presence.topics.includes(tag)) found.push(memberOf(entry))
    return found
  }

  connected(agent: AgentId): void {
    this.#neighbourhood.connected.add(agent)
  }

  /**
   * Call this when the last session with the member has ended. It is probed next, because it may
   * have failed.
   */
  disconnected(agent: AgentId): void {
    const entry = this.#table.get(agent)
    if (this.#neighbourhood.connected.delete(agent) && entry !== undefined)
      this.#prober.hurry(entry)
  }

  /** Forgets an agent that may not be a member any more. `admits` keeps it out. */
  evict(agent: AgentId): void {
    const entry = this.#table.get(agent)
    if (entry === undefined) return
    this.#register.remove(entry)
    this.#parts.tell({ kind: 'left', member: { ...memberOf(entry), state: 'left' } })
  }

  /** Handles a message from an authenticated peer. */
  receive(from: AgentId, bytes: Uint8Array): Result<undefined, MembershipFault> {
    const nowMs = this.#parts.clock.monotonicMs()
    if (this.#isClosed) return ok(undefined)
    if (this.#ledger.isMuted(from, nowMs)) return err('peer_muted')
    const message = decodeMessage(bytes)
    // All others already know what a new member is told at first.
    this.#isNews = !message.ok || message.value.kind !== 'state' || nowMs >= this.#settledMs
    const learnt = message.ok ? this.#learn(from, message.value) : message
    this.#isNews = true
    if (learnt.ok && message.ok) this.#answer(from, message.value, learnt.value, nowMs)
    else this.#ledger.fault(from, nowMs)
    return learnt.ok ? ok(undefined) : learnt
  }

  close(): void {
    this.#isClosed = true
    for (const part of [this.#own, this.#voice, this.#prober, this.#rechecks, this.#exchange])
      part.close()
    for (const entry of [...this.#table.entries()]) this.#register.remove(entry)
  }

  #tell(event: MembershipEvent): void {
    if (event.kind === 'joined') for (const part of [this.#prober, this.#voice]) part.wake()
    if (event.kind === 'suspected') this.#rechecks.add(event.member.agent)
    this.#parts.tell(event)
  }

  #learn(from: AgentId, { claims }: MembershipMessage): Result<Claim[], ClaimFault> {
    const learnt: Claim[] = []
    for (const { bytes, isAccusation: isOfAccusation } of claims) {
      const opened = this.#book.open(bytes, isOfAccusation)
      if (!opened.ok) return opened
      const claim = opened.value
      const { agent } = this.#parts
      if (isAccusation(claim)) {
        if (claim.accused === agent) this.#hearAccusation(from, claim.incarnation)
        else this.#register.accuse(claim)
      } else if (claim.agent === agent) this.#hearOfOurselves(claim)
      else this.#register.present(claim)
      learnt.push(claim)
    }
    return ok(learnt)
  }

  /** The presences that refute accusations among these claims, and that their sender has therefore missed. */
  #refutations(claims: readonly Claim[]): Presence[] {
    const found = new Set<Presence>()
    for (const { accused, incarnation } of claims.filter(isAccusation)) {
      const latest =
        accused === this.#parts.agent ? this.#own.current : this.#table.get(accused)?.presence
      if (latest !== undefined && latest.incarnation > incarnation) found.add(latest)
    }
    return [...found].slice(0, refutationsInMessageMax)
  }

  /** Anyone can name any incarnation in an accusation, so only the present one is refuted. */
  #hearAccusation(from: AgentId, incarnation: number): void {
    const nowMs = this.#parts.clock.monotonicMs()
    if (!this.#own.isLatest(incarnation) || !this.#ledger.allows(from, 'refutation', nowMs)) return
    this.#own.refute(incarnation)
    this.#health.change(1)
  }

  /** Handles a presence from an earlier run. One that no member would accept needs no answer. */
  #hearOfOurselves({ incarnation }: Presence): void {
    const isTimely = incarnation <= this.#parts.clock.wallMs() + 2 * clockSkewMs
    if (isTimely && incarnation > this.incarnation) this.#own.refute(incarnation)
  }

  #answer(from: AgentId, message: MembershipMessage, claims: Claim[], nowMs: number): void {
    const { kind, number, body } = message
    if (kind === 'ping') this.#voice.say(from, 'ack', { number, missed: this.#refutations(claims) })
    else if (kind === 'ack') this.#prober.answered(from, number)
    else if (kind === 'nack') this.#prober.refused(from, number)
    else if (kind === 'ask') {
      const target = agentIdOf(body)
      if (this.#table.get(target) !== undefined) this.#prober.help(from, number, target)
    } else if (kind === 'summary') {
      if (this.#ledger.allows(from, 'exchange', nowMs)) this.#exchange.answer(from, body)
    } else if (kind === 'state' && body.some((byte) => byte !== 0)) {
      if (this.#ledger.allows(from, 'exchange', nowMs)) this.#exchange.tell(from, body)
    }
  }

  #announced(presence: Presence, old: Presence | undefined): void {
    if (old !== undefined) this.#table.summary.toggle(old, false)
    this.#table.summary.toggle(presence, false)
    if (presence.isLeaving) this.#voice.shout(presence)
    else this.#voice.spread(presence)
    this.#register.expire()
  }

  #accuse(entry: Entry): void {
    const { agent, signer } = this.#parts
    const { agent: accused, incarnation } = entry.presence
    if (!isLiving(entry) || entry.accusations?.has(agent)) return
    const body = { accused, incarnation, accuser: agent }
    const signature = signer.sign(accusationSigningBytes(body))
    const charge = (bytes: Uint8Array) => {
      if (!this.#isClosed && entry.presence.incarnation === incarnation)
        this.#register.charge(entry, sealAccusation(body, bytes))
    }
    if (signature instanceof Uint8Array) charge(signature)
    else signature.then(charge, () => {})
  }
}
