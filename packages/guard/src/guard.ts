// What peers may do: the present rules, what each peer has used of its limits, and which peers are
// restricted. Every session gets a gate.

import { type Clock, describeError, RecentMap, type Result } from '@myelin/base'
import type { AgentId, CapabilityMask } from '@myelin/identity'
import { Allowance, type Rates } from './allowance.ts'
import { type Explanation, explainPolicy } from './explanation.ts'
import { Gate, type GateParts, type GatePeer, type Meters } from './gate.ts'
import { accessShownPerSecond, networksMeteredMax, peersMax } from './limits.ts'
import { networkOf } from './policy/network-list.ts'
import type { AccessRequest, PolicyEngine } from './policy/policy-engine.ts'
import type { TypeRegister } from './policy/required-capabilities.ts'
import { defaultRules, type Rules, ratesOf } from './policy/rules.ts'
import type { Restraints } from './response/restraints.ts'
import { type Grant, Rulebook } from './rulebook.ts'
import type { SecurityLog } from './security-log.ts'
import { TokenBucket } from './token-bucket.ts'
import type { Access } from './tokens/access-terms.ts'
import type { LoanFault } from './tokens/loans.ts'

const tokenRate = { perSecond: accessShownPerSecond, burst: accessShownPerSecond } as const
const noAllowance = () => undefined
const noAllowances: readonly Allowance[] = []

/** Some of the rules. The others keep their defaults. */
export type RuleChanges = { readonly [Name in keyof Rules]?: Rules[Name] | undefined }

/** Options of a guard. */
export interface GuardOptions extends RuleChanges {
  readonly clock: Clock
  readonly log: SecurityLog
  /** Where applications register their message types and the capabilities that these need. */
  readonly types?: TypeRegister | undefined
  /** The agent of this guard. Access tokens that it has issued itself are accepted. */
  readonly self?: AgentId | undefined
  /** Returns the rights of other issuers of access tokens; undefined for unknown ones. */
  readonly grantOf?: ((issuer: AgentId) => Grant | undefined) | undefined
  /**
   * Whether an agent is refused whatever it shows. Then the rights that it has passed on do not
   * count either.
   */
  readonly isShut?: ((agent: AgentId) => boolean) | undefined
  /**
   * Whether a peer gets only what is addressed to it, whatever its roles allow: no publications,
   * broadcasts or news of the network. Call `refresh` when the answer changes.
   */
  readonly isAddressedOnly?: ((agent: AgentId) => boolean) | undefined
  /** Whether a peer takes no part in the mesh, whatever its roles allow. @internal */
  readonly isOutsider?: ((agent: AgentId) => boolean) | undefined
  /** Makes the final decision about each new session. */
  readonly engine?: PolicyEngine | undefined
  /** Called when a peer sends a message type for the first time in a session, after hibernation or under new rules. */
  readonly used?: ((agent: AgentId, type: string) => void) | undefined
}

/**
 * Called when some peers may have lost or gained the right to a session. `isGain` means that none
 * has lost anything.
 */
export type GuardWatcher = (isGain: boolean) => void

/**
 * The counters of one peer over all its sessions, so that a new session does not reset the limits.
 */
interface Standing {
  readonly own: Allowance
  /** Few peers need these two, so they are made at their first use. */
  types: Map<string, Allowance> | undefined
  tokens: TokenBucket | undefined
  /** The limit of a restriction. */
  limited: Allowance | undefined
}

/** Decides what peers may do. */
export class Guard {
  readonly #clock: Clock
  readonly #log: SecurityLog
  readonly #book: Rulebook
  readonly #standings = new RecentMap<AgentId, Standing>(peersMax)
  readonly #networks = new RecentMap<string, Allowance>(networksMeteredMax)
  readonly #watchers = new Set<GuardWatcher>()
  readonly #gateParts: GateParts<MeteredPeer>
  readonly #engine: PolicyEngine | undefined
  readonly #self: AgentId | undefined

  /** Throws `GUARD_POLICY` if the policy is not valid. */
  constructor(options: GuardOptions) {
    const {
      clock,
      log,
      types,
      self,
      used,
      engine,
      isAddressedOnly = () => false,
      isOutsider,
      ...others
    } = options
    const { grantOf = () => undefined, isShut = () => false, ...rules } = others
    this.#engine = engine
    this.#self = self
    this.#clock = clock
    this.#log = log
    this.#book = new Rulebook({
      clock,
      rules: rulesWith(rules),
      types,
      self,
      grantOf,
      isShut,
      isAddressedOnly,
      isOutsider,
      admissionChanged: () => this.#tell(),
    })
    this.#gateParts = {
      book: this.#book,
      clock,
      log,
      meters: (peer) => this.#meters(peer),
      used: (type, agent) => used?.(agent, type),
    }
  }

  /** The present rules. */
  get rules(): Rules {
    return this.#book.rules
  }

  /**
   * Rises with each change that can affect decisions: rules, restrictions, access tokens, and calls
   * of `refresh`.
   */
  get revision(): number {
    return this.#book.revision
  }

  /** The peers that are limited, quarantined or blocked, and until when. */
  get restraints(): Restraints {
    return this.#book.restraints
  }

  /**
   * Replaces the rules, for open sessions too. Throws `GUARD_POLICY` if the new ones are not valid,
   * and keeps the old ones.
   */
  replaceRules(rules: Rules): void {
    this.#book.replace(rules)
    this.#tell()
  }

  /**
   * Makes the gate for one session, from the rights that the peer has proved and the address that
   * it comes from.
   */
  gate(agent: AgentId, grant: Grant, remoteAddress = ''): Gate {
    const standing = this.#standingOf(agent, grant)
    const peer: MeteredPeer = { agent, grant, standing, network: networkOf(remoteAddress) }
    return new Gate(this.#gateParts, peer)
  }

  /**
   * Whether a peer may send a type, by its roles or an access token. Nothing is counted or logged.
   */
  permits(agent: AgentId, grant: Grant, type: string): boolean {
    return this.#book.judge(this.#book.rightsOf(agent, grant), 'sends', type) === 'allowed'
  }

  /** The capabilities that a type needs, by its registration and the rules. */
  required(type: string): CapabilityMask {
    return this.#book.required(type)
  }

  /** Explains step by step what the roles of a peer allow for a type that it sends. */
  explain({ roles, capabilities: ceiling }: Grant, type: string): Explanation {
    return explainPolicy(this.rules, { roles, ceiling, direction: 'sends', type })
  }

  /** Whether connections from this address are allowed. A refusal is counted and logged. */
  admitsAddress(remoteAddress: string): boolean {
    if (this.#book.networks.admits(remoteAddress)) return true
    this.#log.record({ kind: 'address-denied', severity: 'warning', detail: remoteAddress })
    return false
  }

  /** Whether the agent is blocked at present. */
  isBlocked(agent: AgentId): boolean {
    return this.#book.restraints.get(agent)?.kind === 'block'
  }

  /**
   * Whether the policy engine, if there is one, allows a new session. A refusal is counted and
   * logged, unless `isLogged` is false.
   */
  admits(request: Omit<AccessRequest, 'self' | 'nowMs'>, { isLogged = true } = {}): boolean {
    if (this.#engine === undefined) return true
    const log = isLogged ? this.#log : undefined
    const { peer: agent, remoteAddress: detail } = request
    const self = this.#self ?? agent
    let decision: 'allow' | 'deny' = 'deny'
    try {
      decision = this.#engine.authorize({ ...request, self, nowMs: this.#clock.wallMs() })
    } catch (error) {
      const reason = describeError(error)
      log?.record({ kind: 'policy-engine-failed', severity: 'alert', agent, detail: reason })
    }
    if (decision === 'allow') return true
    log?.record({ kind: 'policy-engine-denied', severity: 'warning', agent, detail })
    return false
  }

  /** Whether an open session may continue. */
  mayStay(agent: AgentId, remoteAddress: string): boolean {
    return !this.isBlocked(agent) && this.#book.networks.admits(remoteAddress)
  }

  /** Accepts an access token from an authenticated peer. Its rights last until it expires. */
  present(agent: AgentId, token: Uint8Array): Result<Access, LoanFault | 'token_too_many'> {
    const standing = this.#standingOf(agent, { roles: [] })
    const nowMs = this.#clock.monotonicMs()
    standing.tokens ??= new TokenBucket(tokenRate, nowMs)
    const taken = standing.tokens.take(1, nowMs)
      ? this.#book.loans.take(agent, token)
      : ({ ok: false, fault: 'token_too_many' } as const)
    if (taken.ok) {
      const detail = `${taken.value.roles.join(', ')} lent by ${taken.value.issuer}`
      this.#log.record({ kind: 'access-lent', severity: 'info', agent, detail })
    } else {
      const detail = taken.fault
      this.#log.record({ kind: 'access-token-refused', severity: 'warning', agent, detail })
    }
    return taken
  }

  /**
   * Whether an access token gives the peer any rights now, which is a sufficient reason for a
   * session.
   */
  hasAccess(agent: AgentId): boolean {
    return this.#book.hasLoan(agent)
  }

  /**
   * Ends all access tokens in whose chain an agent occurs. They stay invalid even if the agent is
   * trusted again.
   */
  endLoans(agent: AgentId): void {
    this.#book.loans.end(agent)
  }

  /**
   * Call this when the rights of issuers have changed elsewhere: the rights from their tokens are
   * determined again. `isGain` promises that no agent has lost a right.
   */
  refresh(isGain = false): void {
    this.#book.touch()
    this.#tell(isGain)
  }

  /** Calls `watcher` when some peers may have lost or gained the right to a session. */
  watch(watcher: GuardWatcher): Disposable {
    this.#watchers.add(watcher)
    return { [Symbol.dispose]: () => void this.#watchers.delete(watcher) }
  }

  /** Forgets restrictions and tokens, and cancels their timers. */
  close(): void {
    this.#book.close()
  }

  #tell(isGain = false): void {
    for (const watcher of this.#watchers) watcher(isGain)
  }

  #standingOf(agent: AgentId, { roles }: Grant): Standing {
    return this.#standings.take(agent, () => ({
      own: new Allowance(ratesOf(this.rules, roles), this.#clock),
      types: undefined,
      tokens: undefined,
      limited: undefined,
    }))
  }

  #meters({ agent, grant, standing, network }: MeteredPeer): Meters {
    const { networkRates, typeRates } = this.rules
    standing.own.adopt(ratesOf(this.rules, grant.roles))
    const further: Allowance[] = []
    if (network !== undefined && hasRates(networkRates)) {
      const shared = this.#networks.take(network, () => new Allowance(networkRates, this.#clock))
      shared.adopt(networkRates)
      further.push(shared)
    }
    const limited = this.#limited(agent, standing)
    if (limited !== undefined) further.push(limited)
    const ofType = (type: string) => {
      const rates = Object.hasOwn(typeRates, type) ? typeRates[type] : undefined
      return rates === undefined ? undefined : this.#typeAllowance(standing, type, rates)
    }
    const hasTypeRates = Object.keys(typeRates).length > 0
    return {
      own: standing.own,
      further: further.length === 0 ? noAllowances : further,
      ofType: hasTypeRates ? ofType : noAllowance,
    }
  }

  #limited(agent: AgentId, standing: Standing): Allowance | undefined {
    if (this.#book.restraints.get(agent) === undefined) standing.limited = undefined
    else {
      const messagesPerSecond = this.rules.response.limitedMessagesPerSecond
      standing.limited ??= new Allowance({ messagesPerSecond }, this.#clock)
    }
    return standing.limited
  }

  /** There are at most as many as the rules name types. */
  #typeAllowance(standing: Standing, type: string, rates: Rates): Allowance {
    standing.types ??= new Map()
    const { types } = standing
    const allowance = types.get(type) ?? new Allowance(rates, this.#clock)
    allowance.adopt(rates)
    types.set(type, allowance)
    return allowance
  }
}

interface MeteredPeer extends GatePeer {
  readonly standing: Standing
  readonly network: string | undefined
}

function hasRates(rates: Rates): boolean {
  return Object.values(rates).some((rate) => rate !== undefined)
}

/** Rules that are missing or undefined keep their defaults. */
function rulesWith(changes: RuleChanges): Rules {
  const given = Object.entries(changes).filter(([, value]) => value !== undefined)
  const rules: Rules = { ...defaultRules, ...Object.fromEntries(given) }
  return { ...rules, rates: { ...defaultRules.rates, ...rules.rates } }
}

/** `removed` lasts until an operator lifts it. `blocked` ends by itself. */
export function blockOf(
  { restraints }: Pick<Guard, 'restraints'>,
  agent: AgentId,
): 'removed' | 'blocked' | undefined {
  const restraint = restraints.get(agent)
  if (restraint?.kind !== 'block') return undefined
  return restraint.untilMs === undefined ? 'removed' : 'blocked'
}
