// The gate of one session, which checks each message in both directions. The rules for a type are
// looked up once and remembered until something changes. After that, a message costs one map
// lookup, two additions and no allocation.

import type { Clock } from '@myelin/base'
import { type AgentId, type CapabilityMask, capabilityText } from '@myelin/identity'
import { wholeTypeOf } from '@myelin/wire/values'
import type { Allowance } from './allowance.ts'
import { verdictsCachedMax } from './limits.ts'
import { missingRole } from './policy/missing-role.ts'
import type { Direction } from './policy/policy.ts'
import type { Grant, Right, Rulebook, TypeVerdict } from './rulebook.ts'
import type { SecurityLog } from './security-log.ts'

/**
 * `forbidden`: no role of the peer allows the type. `incapable`: the peer lacks a capability that
 * the type needs. `expired`: its certificate has expired.
 */
export type Verdict = TypeVerdict | 'expired' | 'rate-limited'

/** The counters for what a peer sends. They outlive the session. */
export interface Meters {
  /** The limits of the peer itself. */
  readonly own: Allowance
  /**
   * Limits that are shared with others, such as that of its network, and the limit of a
   * restriction.
   */
  readonly further: readonly Allowance[]
  /** The limits for single message types. */
  ofType(type: string): Allowance | undefined
}

/** The peer behind a gate. */
export interface GatePeer {
  readonly agent: AgentId
  readonly grant: Grant
}

/** What all gates of a guard share. */
export interface GateParts<Peer extends GatePeer = GatePeer> {
  readonly book: Rulebook
  readonly clock: Clock
  readonly log: SecurityLog
  /** Returns the present limits. Called again when the rules have changed. */
  meters(peer: Peer): Meters
  /** Called when the peer sends an allowed type for the first time under these rules. */
  used?(type: string, agent: AgentId): void
}

interface Ruling {
  readonly type: string
  readonly verdict: TypeVerdict
  readonly allowance: Allowance | undefined
}

/** Decides about the messages of one session. `Guard.gate` makes it. */
export class Gate {
  readonly #parts: GateParts
  readonly #peer: GatePeer
  // An empty map takes 180 bytes, so each is made with its first entry. The last ruling needs none.
  #rulings: Partial<Record<Direction, Map<string, Ruling>>> | undefined
  /** Decisions about resources, by type and resource. */
  #abouts: Partial<Record<Direction, Map<string, Map<string, TypeVerdict>>>> | undefined
  /** Messages often have the same type as the one before. */
  #lastSent: Ruling | undefined
  #lastReceived: Ruling | undefined
  /** Decisions about messages that are not addressed to the peer, by type and resource. */
  #tellings: Map<string, Map<string | undefined, boolean>> | undefined
  #aboutsCount = 0
  #revision = -1
  #rights: readonly Right[] = []
  /** The rights that also cover what is not addressed to the peer. */
  #audienceRights: readonly Right[] = []
  #meters!: Meters

  constructor(parts: GateParts, peer: GatePeer) {
    this.#parts = parts
    this.#peer = peer
    this.#refresh()
  }

  /** The capabilities that the peer may use now. */
  get capabilities(): CapabilityMask {
    this.#refresh()
    return this.#parts.book.capabilitiesOf(this.#rights)
  }

  /** False for a peer that gets only what is addressed to it, and for one that has lost all rights. */
  get isInAudience(): boolean {
    this.#refresh()
    return this.#audienceRights.length > 0 && !this.#isExpired()
  }

  /** As long as this number stays, so do the gate's decisions. It is undefined once the certificate has expired. */
  get revision(): number | undefined {
    return this.#isExpired() ? undefined : this.#parts.book.revision
  }

  /** Whether the peer may send this. Every refusal is counted and logged. */
  incoming(type: string, bytes: number): Verdict {
    if (this.#isExpired()) return this.#refuse('expired', 'sends', type)
    const { verdict, allowance } = this.#ruling('sends', type)
    if (verdict !== 'allowed') return this.#refuse(verdict, 'sends', type)
    return this.#take(type, bytes, allowance) ? 'allowed' : 'rate-limited'
  }

  /**
   * Decides once for messages that have arrived together. The function counts one of them, or returns
   * false if the rules have changed or a rate is used up; ask `incoming` then. Nothing is logged.
   */
  incomingRun(type: string, resource?: string): ((bytes: number) => boolean) | undefined {
    const { revision } = this
    if (!this.maySend(type, resource)) return undefined
    const { own, further } = this.#meters
    const { allowance } = this.#ruling('sends', type)
    const all = allowance === undefined ? [own, ...further] : [own, allowance, ...further]
    const nowMs = this.#parts.clock.monotonicMs()
    return (bytes) => {
      if (this.revision !== revision) return false
      for (const one of all) if (!one.had(bytes)) return false
      for (const one of all) one.take(bytes, nowMs)
      return true
    }
  }

  /**
   * How long the rates keep back a message of the peer; 0 if `incoming` can decide now. Without a
   * type, only the limits for all types count. Nothing is counted or logged.
   */
  delayMs(type: string | undefined, bytes: number): number {
    const ruling = type === undefined ? void this.#refresh() : this.#ruling('sends', type)
    if (ruling !== undefined && ruling.verdict !== 'allowed') return 0
    const { own, further } = this.#meters
    let delayMs = Math.max(own.delayMs(bytes), ruling?.allowance?.delayMs(bytes) ?? 0)
    for (const allowance of further) delayMs = Math.max(delayMs, allowance.delayMs(bytes))
    return delayMs
  }

  /** Whether `incoming` would allow the type, apart from rates. Nothing is counted or logged. */
  maySend(type: string, resource?: string): boolean {
    if (this.#isExpired() || this.#ruling('sends', type).verdict !== 'allowed') return false
    return resource === undefined || this.#verdictAbout('sends', type, resource) === 'allowed'
  }

  /**
   * Whether the peer may send a message about this resource. Call it after `incoming`, for types
   * that name a resource.
   */
  touches(type: string, resource: string): Verdict {
    return this.#about('sends', type, resource)
  }

  /**
   * Whether the peer may receive a message about this resource. Call it after `outgoing`, for
   * messages to many peers.
   */
  hears(type: string, resource: string): Verdict {
    return this.#about('receives', type, resource)
  }

  /**
   * Counts what the peer sends in addition to messages for handlers, such as acknowledgements and
   * repetitions. Returns false if it exceeds the limits for messages, which is counted and logged.
   */
  metered(what: string, bytes: number): boolean {
    this.#refresh()
    return this.#take(what, bytes, undefined)
  }

  /** Whether the peer may receive this type. */
  outgoing(type: string): Verdict {
    if (this.#isExpired()) return this.#refuse('expired', 'receives', type)
    const { verdict } = this.#ruling('receives', type)
    return verdict === 'allowed' ? verdict : this.#refuse(verdict, 'receives', type)
  }

  /** Whether `outgoing` would allow the type. Nothing is counted or logged. */
  mayReceive(type: string): boolean {
    return !this.#isExpired() && this.#ruling('receives', type).verdict === 'allowed'
  }

  /**
   * Names the role that the peer lacks for a refused message, and the command that grants it.
   * `audience` is the direction of `mayBeTold`. Undefined if the refusal has another cause.
   */
  missingRole(way: Direction | 'audience', type: string, resource?: string): string | undefined {
    const { agent, grant } = this.#peer
    const message = { agent, roles: grant.roles, way, type: wholeTypeOf(type), resource }
    const required = this.#parts.book.required(type)
    return missingRole(this.#parts.book.rules.policy, { ...message, required })
  }

  /**
   * Whether the peer may get a message that is not addressed to it: a publication, a broadcast, or
   * news of the network. A refusal is not logged, because the peer has done nothing.
   */
  mayBeTold(type: string, resource?: string): boolean {
    if (!this.isInAudience) return false
    const known = this.#tellings?.get(type)?.get(resource)
    if (known !== undefined) return known
    if (this.#aboutsCount >= verdictsCachedMax) this.#forgetAbouts()
    const isAllowed = this.#parts.book.tells(this.#audienceRights, type, resource)
    this.#tellings ??= new Map()
    const ofType = this.#tellings.get(type) ?? new Map<string | undefined, boolean>()
    this.#tellings.set(type, ofType.set(resource, isAllowed))
    this.#aboutsCount += 1
    return isAllowed
  }

  /**
   * Whether the peer may learn that this agent wants messages about a resource, or about all that
   * begin with `prefix*`. It may if it could send one.
   */
  mayBeAsked(pattern: string): boolean {
    return this.isInAudience && this.#parts.book.reaches(this.#audienceRights, pattern)
  }

  /**
   * Two lookups are faster than one with a joined name, and publications need this for each
   * subscriber.
   */
  #about(direction: Direction, type: string, resource: string): Verdict {
    this.#refresh()
    const verdict = this.#verdictAbout(direction, type, resource)
    return verdict === 'allowed' ? verdict : this.#refuse(verdict, direction, type, resource)
  }

  #verdictAbout(direction: Direction, type: string, resource: string): TypeVerdict {
    const known = this.#abouts?.[direction]?.get(type)?.get(resource)
    if (known !== undefined) return known
    if (this.#aboutsCount >= verdictsCachedMax) this.#forgetAbouts()
    const verdict = this.#parts.book.judge(this.#rights, direction, type, resource)
    this.#abouts ??= {}
    this.#abouts[direction] ??= new Map()
    const abouts = this.#abouts[direction]
    const ofType = abouts.get(type) ?? new Map<string, TypeVerdict>()
    abouts.set(type, ofType.set(resource, verdict))
    this.#aboutsCount += 1
    return verdict
  }

  #forgetAbouts(): void {
    this.#abouts = undefined
    this.#tellings = undefined
    this.#aboutsCount = 0
  }

  #isExpired(): boolean {
    const { expiresMs } = this.#peer.grant
    return expiresMs !== undefined && this.#parts.clock.wallMs() >= expiresMs
  }

  #take(what: string, bytes: number, ofType: Allowance | undefined): boolean {
    const { clock, log } = this.#parts
    const nowMs = clock.monotonicMs()
    const { own, further } = this.#meters
    let excess = own.take(bytes, nowMs) ?? ofType?.take(bytes, nowMs)
    for (let i = 0; i < further.length && excess === undefined; i += 1)
      excess = (further[i] as Allowance).take(bytes, nowMs)
    if (excess === undefined) return true
    log.record({ kind: excess, severity: 'warning', agent: this.#peer.agent, detail: what })
    return false
  }

  #ruling(direction: Direction, type: string): Ruling {
    this.#refresh()
    const last = direction === 'sends' ? this.#lastSent : this.#lastReceived
    if (last?.type === type) return last
    const ruling = this.#rulings?.[direction]?.get(type) ?? this.#rule(direction, type)
    if (last !== undefined) this.#keep(direction, last)
    if (direction === 'sends') this.#lastSent = ruling
    else this.#lastReceived = ruling
    return ruling
  }

  #rule(direction: Direction, type: string): Ruling {
    const whole = wholeTypeOf(type)
    const verdict = this.#parts.book.judge(this.#rights, direction, whole)
    if (direction === 'sends' && verdict === 'allowed') this.#parts.used?.(whole, this.#peer.agent)
    return { type, verdict, allowance: this.#meters.ofType(whole) }
  }

  #keep(direction: Direction, ruling: Ruling): void {
    this.#rulings ??= {}
    this.#rulings[direction] ??= new Map()
    const cache = this.#rulings[direction]
    if (cache.has(ruling.type)) return
    // The peer chooses the names of custom types, so the number of remembered ones is limited.
    if (cache.size >= verdictsCachedMax) cache.clear()
    cache.set(ruling.type, ruling)
  }

  #refresh(): void {
    const { book } = this.#parts
    const { revision } = book
    if (revision === this.#revision) return
    this.#revision = revision
    this.#rights = book.rightsOf(this.#peer.agent, this.#peer.grant)
    const wide = this.#rights.filter((right) => right.isAddressedOnly !== true)
    this.#audienceRights = wide.length === this.#rights.length ? this.#rights : wide
    this.#meters = this.#parts.meters(this.#peer)
    this.#rulings = undefined
    this.#lastSent = undefined
    this.#lastReceived = undefined
    this.#forgetAbouts()
  }

  #refuse(
    verdict: Exclude<Verdict, 'allowed' | 'rate-limited'>,
    direction: Direction,
    type: string,
    resource?: string,
  ): Verdict {
    const { log, book } = this.#parts
    const kind = refusals[verdict][direction]
    const about = resource === undefined ? type : `${type} about ${resource}`
    const needs = () =>
      `needs ${capabilityText(book.required(type))}, has ${capabilityText(this.capabilities)}`
    const detail = verdict === 'incapable' ? `${about} ${needs()}` : about
    const hint = verdict === 'expired' ? undefined : this.missingRole(direction, type, resource)
    log.record({
      kind,
      severity: 'warning',
      agent: this.#peer.agent,
      detail,
      ...(hint && { hint }),
    })
    return verdict
  }
}

/**
 * The names of refusals in the security log, for what the peer sends and for what it would receive.
 */
const refusals = {
  forbidden: { sends: 'message-forbidden', receives: 'send-forbidden' },
  incapable: { sends: 'capabilities-insufficient', receives: 'send-capabilities-insufficient' },
  expired: { sends: 'certificate-expired', receives: 'send-certificate-expired' },
} as const
