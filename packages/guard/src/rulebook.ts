// The rules, restrictions and access tokens that apply at present. All gates share them. Each
// change has a new revision, which tells a gate to forget earlier decisions. So a new policy, a
// block or a token affects open sessions from their next message on.

import type { Clock } from '@myelin/base'
import {
  type AgentId,
  type CapabilityMask,
  hasCapabilities,
  noCapabilities,
} from '@myelin/identity'
import { wholeTypeOf } from '@myelin/wire/values'
import { NetworkList } from './policy/network-list.ts'
import { isMeshType, isNetworkPattern, isNetworkType } from './policy/network-types.ts'
import {
  allows,
  audienceRoles,
  checkPolicy,
  type Direction,
  maskOf,
  matches,
  reachesResource,
  ruleOf,
} from './policy/policy.ts'
import { requiredCapabilities, type TypeRegister } from './policy/required-capabilities.ts'
import type { Rules } from './policy/rules.ts'
import { Restraints } from './response/restraints.ts'
import { type Access, coversResource } from './tokens/access-terms.ts'
import { Loans } from './tokens/loans.ts'

/** The proved rights of a peer, or the known rights of an issuer of tokens. */
export interface Grant {
  readonly roles: readonly string[]
  /** The capabilities of its certificate, which limit what it may use. Undefined if it has none. */
  readonly capabilities?: CapabilityMask | undefined
  /** When the certificate expires, as Unix time in ms. */
  readonly expiresMs?: number | undefined
}

/** One reason for which a peer may be allowed something: its own rights, or an access token. */
export interface Right {
  readonly roles: readonly string[]
  readonly ceiling: CapabilityMask
  /** Only this resource and those below it; empty for any. */
  readonly within: string
  /** The issuer of the token, which has to be allowed the same. */
  readonly lender: Right | undefined
  /** It covers no message to many, and nothing that this agent tells by itself. */
  readonly isAddressedOnly?: boolean
  /** It covers nothing about the mesh. */
  readonly isOutsider?: boolean
}

export type TypeVerdict = 'allowed' | 'forbidden' | 'incapable'

export interface RulebookParts {
  readonly clock: Clock
  readonly rules: Rules
  readonly types: TypeRegister | undefined
  readonly self: AgentId | undefined
  /** Returns the rights of an issuer of access tokens; undefined if it is unknown. */
  grantOf(agent: AgentId): Grant | undefined
  /**
   * Whether an agent is refused whatever it shows. Then the rights that it has passed on do not
   * count either.
   */
  isShut(agent: AgentId): boolean
  /** Whether the own roles of a peer cover only messages that are addressed to it. */
  isAddressedOnly(agent: AgentId): boolean
  /** Whether a peer is outside of the mesh, whatever its roles are. */
  isOutsider?: ((agent: AgentId) => boolean) | undefined
  /** Called when some peers may have lost or gained the right to a session. */
  admissionChanged(): void
}

const everyBit = 0xffff_ffff

export class Rulebook {
  readonly loans: Loans
  readonly restraints: Restraints
  readonly #parts: RulebookParts
  #rules: Rules
  #networks: NetworkList
  #revision = 0

  /** Throws `GUARD_POLICY` if the rules are not valid. */
  constructor(parts: RulebookParts) {
    checkPolicy(parts.rules.policy)
    this.#parts = parts
    this.#rules = parts.rules
    this.#networks = new NetworkList(parts.rules.networks)
    const { clock, self = '' as AgentId } = parts
    const changed = () => this.touch()
    const mayLend = (issuer: AgentId) => issuer === self || this.#lenderOf(issuer) !== undefined
    const ended = () => parts.admissionChanged()
    this.loans = new Loans({ clock, self, mayLend, changed, ended })
    this.restraints = new Restraints(clock, () => {
      changed()
      parts.admissionChanged()
    })
  }

  get rules(): Rules {
    return this.#rules
  }

  get networks(): NetworkList {
    return this.#networks
  }

  get revision(): number {
    return this.#revision + (this.#parts.types?.revision ?? 0)
  }

  /** Throws `GUARD_POLICY` if the new rules are not valid, and keeps the old ones. */
  replace(rules: Rules): void {
    checkPolicy(rules.policy)
    this.#rules = rules
    this.#networks = new NetworkList(rules.networks)
    this.touch()
  }

  /** Call this when something has changed that rights depend on. */
  touch(): void {
    this.#revision += 1
  }

  /** Returns all reasons for which a peer may be allowed something now. */
  rightsOf(agent: AgentId, { roles, capabilities = everyBit }: Grant): readonly Right[] {
    const restraint = this.restraints.get(agent)?.kind
    if (restraint === 'block') return []
    const ceiling = restraint === 'quarantine' ? noCapabilities : capabilities
    const isAddressedOnly = this.#parts.isAddressedOnly(agent)
    const isOutsider = this.#parts.isOutsider?.(agent) === true
    const own = { roles, ceiling, within: '', lender: undefined, isAddressedOnly, isOutsider }
    if (restraint === 'quarantine') return [own]
    const lent = this.loans.of(agent).flatMap((access) => this.#lentBy(access, ceiling) ?? [])
    return lent.length === 0 ? [own] : [own, ...lent]
  }

  /** Whether an access token gives a peer rights now, whatever its own rights are. */
  hasLoan(agent: AgentId): boolean {
    return this.rightsOf(agent, { roles: [] }).some(({ roles }) => roles.length > 0)
  }

  capabilitiesOf(rights: readonly Right[]): CapabilityMask {
    return rights.reduce((mask, right) => mask | this.#maskOf(right), noCapabilities)
  }

  required(type: string): CapabilityMask {
    return requiredCapabilities(wholeTypeOf(type), this.#rules.requires, this.#parts.types)
  }

  /** `incapable` means that a role allows the type, but a capability is missing. */
  judge(
    rights: readonly Right[],
    direction: Direction,
    type: string,
    resource?: string,
  ): TypeVerdict {
    const able = rights.filter((right) => this.#allows(right, direction, type, resource))
    if (able.length === 0) return 'forbidden'
    const required = this.required(type)
    return able.some((right) => hasCapabilities(this.#maskOf(right, direction), required))
      ? 'allowed'
      : 'incapable'
  }

  /** Whether the rights let a peer get a message that no program has addressed to it. */
  tells(rights: readonly Right[], type: string, resource?: string): boolean {
    const narrowed = (right: Right): Right => ({
      ...right,
      roles: audienceRoles(this.#rules.policy, right.roles, type),
      lender: right.lender && narrowed(right.lender),
    })
    return this.judge(rights.map(narrowed), 'receives', type, resource) === 'allowed'
  }

  /** Whether the rights let a peer send anything about a resource, or about one that begins with `prefix*`. */
  reaches(rights: readonly Right[], pattern: string): boolean {
    return rights.some((right) =>
      this.#samplesOf(right, pattern).some((resource) => this.#sendsAbout(right, resource)),
    )
  }

  close(): void {
    this.loans.close()
    this.restraints.close()
  }

  #allows(right: Right, direction: Direction, type: string, resource?: string): boolean {
    const { roles, within, lender, isAddressedOnly, isOutsider } = right
    if (isAddressedOnly === true && direction === 'receives' && isNetworkType(type)) return false
    if (isOutsider === true && isMeshType(type)) return false
    if (resource !== undefined && !coversResource(within, resource)) return false
    if (!allows(this.#rules.policy, roles, direction, type, resource)) return false
    return lender === undefined || this.#allows(lender, direction, type, resource)
  }

  /** Limits are names or prefixes. If several allow a common resource, the longest of them is one. */
  #samplesOf({ roles, within, lender }: Right, pattern: string): readonly string[] {
    if (!pattern.endsWith('*')) return [pattern]
    const limits = [...roles, ...(lender?.roles ?? [])].flatMap(
      (role) => ruleOf(this.#rules.policy, role)?.resources ?? [],
    )
    const samples = [pattern, within, `${within}/`, ...limits].map((one) => one.replace('*', ''))
    return samples.filter((resource) => matches(pattern, resource))
  }

  #sendsAbout({ roles, within, lender }: Right, resource: string): boolean {
    const isSender = (role: string) => {
      const rules = ruleOf(this.#rules.policy, role)
      if (rules === undefined || rules.sends.every(isNetworkPattern)) return false
      return reachesResource(role, rules, 'sends', resource)
    }
    if (!coversResource(within, resource) || !roles.some(isSender)) return false
    return lender === undefined || this.#sendsAbout(lender, resource)
  }

  #maskOf({ roles, ceiling, lender }: Right, direction?: Direction): CapabilityMask {
    const mask = maskOf(this.#rules.policy, roles, direction) & ceiling
    return lender === undefined ? mask : mask & this.#maskOf(lender, direction)
  }

  #lentBy(access: Access, ceiling: CapabilityMask): Right | undefined {
    const { issuer, via, roles, capabilities, resource } = access
    // A restricted or revoked agent cannot pass on rights either, because its key may have been
    // stolen.
    const isOut = (agent: AgentId) =>
      this.restraints.get(agent) !== undefined || this.#parts.isShut(agent)
    if (via.some(isOut)) return undefined
    const lender = this.#lenderOf(issuer)
    if (lender === undefined && issuer !== this.#parts.self) return undefined
    return { roles, ceiling: capabilities & ceiling, within: resource, lender }
  }

  /** Returns the rights that an issuer can pass on, which are those of its roles with `lends`. */
  #lenderOf(issuer: AgentId): Right | undefined {
    const grant = this.#parts.grantOf(issuer)
    if (grant === undefined || this.restraints.get(issuer) !== undefined) return undefined
    const roles = grant.roles.filter((role) => ruleOf(this.#rules.policy, role)?.lends === true)
    if (roles.length === 0) return undefined
    return { roles, ceiling: grant.capabilities ?? everyBit, within: '', lender: undefined }
  }
}
