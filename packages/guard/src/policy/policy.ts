// Roles: which message types a peer may send and receive, which resources it may access, and which
// capabilities it has. Everything that no role allows is denied: a peer without a role, a role
// without a pattern and a type without a match all mean refusal. A pattern is a name, or a prefix
// with `*` at its end. No such wildcard gives a right over what belongs to others.

import {
  type CapabilityMask,
  type CapabilityName,
  capabilityBits,
  capabilityMaskOf,
  noCapabilities,
} from '@myelin/identity'
import type { Rates } from '../allowance.ts'
import { GuardError } from '../errors.ts'
import { patternsMax, rolesMax } from '../limits.ts'

/** What a role allows. */
export interface RoleRules {
  /** The types that a peer with this role may send to this agent. */
  readonly sends: readonly string[]
  /** The types that it may receive. */
  readonly receives: readonly string[]
  /** The types that its wildcards leave out. A type that it names in full still counts. */
  readonly except?: readonly string[] | undefined
  /**
   * Whether it may publish to this agent, and learn of its subscriptions. By default it may, unless
   * it sends `*`, is not `member`, and `resources` names no topic.
   */
  readonly publishes?: boolean | undefined
  /** Whether it gets publications, broadcasts and anycast requests. The default follows from `receives` alike. */
  readonly subscribes?: boolean | undefined
  /**
   * What it may do to neural networks. Without this it has no capabilities. A certificate may allow
   * less.
   */
  readonly capabilities?: readonly CapabilityName[] | undefined
  /**
   * The resources that its messages may be about, such as `model/digits` or `task/*`. Without this,
   * all are allowed.
   */
  readonly resources?: readonly string[] | undefined
  /**
   * Whether access tokens from such a peer are accepted, with which it passes on its own rights.
   * The default is false.
   */
  readonly lends?: boolean | undefined
  /** The rate limits of this role, instead of the general ones. */
  readonly rates?: Rates | undefined
}

/** The roles by name. */
export type Policy = Readonly<Record<string, RoleRules>>

export type Direction = 'sends' | 'receives'

export const everyCapability = Object.keys(capabilityBits) as readonly CapabilityName[]

/** The rights to work, approve and manage. A role has one only if it names the type in full. */
export const namedOnly: Readonly<Record<Direction, readonly string[]>> = {
  sends: [
    'coordination',
    'myelin-job-approve',
    'myelin-job-broker',
    'myelin-job-manage',
    'myelin-job-work',
    'myelin-site',
  ],
  receives: ['myelin-job-work'],
}

/** The form of patterns for message types, and of those for resources. */
export const typePattern = /^(?:[a-z][a-z0-9-]*\*?|\*)$/
export const resourcePattern = /^[^\s*]{0,255}\*?$/

/** Throws `GUARD_POLICY` if the policy is not valid. */
export function checkPolicy(policy: Policy): void {
  const roles = Object.entries(policy)
  if (roles.length > rolesMax) throw invalid(`a policy can have at most ${rolesMax} roles`)
  for (const [role, rules] of roles) {
    const { sends, receives, except = [], resources = [], capabilities = [] } = rules
    const types = [...sends, ...receives, ...except]
    const odd = types.find((pattern) => !typePattern.test(pattern))
    if (odd !== undefined) {
      throw invalid(
        `"${odd}" in role ${role} is not a valid pattern; write a type name, a prefix such as "swarm-*", or "*"`,
      )
    }
    const strange = resources.find((pattern) => !resourcePattern.test(pattern))
    if (strange !== undefined) {
      throw invalid(
        `"${strange}" in role ${role} is not a valid resource; write "model/digits" or "model/*"`,
      )
    }
    if ([sends, receives, except, resources].some(({ length }) => length > patternsMax)) {
      throw invalid(`role ${role} has too many patterns; at most ${patternsMax} are allowed`)
    }
    const unknown = capabilities.find((name) => !Object.hasOwn(capabilityBits, name))
    if (unknown !== undefined) {
      const known = everyCapability.join(', ')
      throw invalid(`"${unknown}" in role ${role} is not a capability; use some of ${known}`)
    }
  }
}

/** Whether one of the roles allows a type and, if it names one, the resource of the message. */
export function allows(
  policy: Policy,
  roles: readonly string[],
  direction: Direction,
  type: string,
  resource?: string,
): boolean {
  return roles.some((role) => {
    const rules = ruleOf(policy, role)
    if (rules === undefined || !coversType(rules, direction, type)) return false
    return resource === undefined || reachesResource(role, rules, direction, resource)
  })
}

function coversType(rules: RoleRules, direction: Direction, type: string): boolean {
  if (rules[direction].includes(type)) return true
  const fits = (pattern: string): boolean => matches(pattern, type)
  if (namedOnly[direction].includes(type) || rules.except?.some(fits)) return false
  return rules[direction].some(fits)
}

export function reachesResource(
  role: string,
  rules: RoleRules,
  direction: Direction,
  resource: string,
): boolean {
  if (isTopic(resource) && !hasTopics(role, rules, direction)) return false
  return rules.resources?.some((pattern) => matches(pattern, resource)) ?? true
}

function hasTopics(role: string, rules: RoleRules, direction: Direction): boolean {
  const stated = direction === 'sends' ? rules.publishes : rules.subscribes
  if (stated !== undefined) return stated
  return (
    role === 'member' || !rules[direction].includes('*') || (rules.resources ?? []).some(isTopic)
  )
}

function isTopic(resource: string): boolean {
  return resource.startsWith('topic/')
}

/** Keeps the roles by which a peer may get a type although no program has addressed it. */
export function audienceRoles(policy: Policy, roles: readonly string[], type: string): string[] {
  return roles.filter((role) => {
    const rules = ruleOf(policy, role)
    return (
      rules !== undefined && (hasTopics(role, rules, 'receives') || rules.receives.includes(type))
    )
  })
}

/** Returns the capabilities of all roles together. Those of `model-server` count only for what it is asked. */
export function maskOf(
  policy: Policy,
  roles: readonly string[],
  direction: Direction = 'sends',
): CapabilityMask {
  const counted = roles.filter((role) => role !== 'model-server' || direction === 'receives')
  return counted.reduce(
    (mask, role) => mask | capabilityMaskOf(ruleOf(policy, role)?.capabilities ?? []),
    noCapabilities,
  )
}

/** Only own properties count, so a role named like a method of Object gives no rights. */
export function ruleOf(policy: Policy, role: string): RoleRules | undefined {
  return Object.hasOwn(policy, role) ? policy[role] : undefined
}

export function matches(pattern: string, name: string): boolean {
  return pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : pattern === name
}

function invalid(message: string): GuardError {
  return new GuardError('GUARD_POLICY', message, { kind: 'usage' })
}
