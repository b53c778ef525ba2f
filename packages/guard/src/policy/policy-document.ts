// Reads a policy from TOML, YAML or JSON: a table with roles, requirements, rates, networks and the
// response to alarms. It is accepted completely or not at all, and all faults are reported
// together. A section that is left out stays as it is, and one that is present replaces the
// previous one.

import {
  anyText,
  type Check,
  expecting,
  type Fields,
  flag,
  listOf,
  mapBy,
  matching,
  oneOf,
  partial,
  record,
  whole,
} from '@myelin/base/check'
import { type CapabilityName, capabilityMaskOf } from '@myelin/identity'
import type { Rates } from '../allowance.ts'
import {
  networksMax,
  patternsMax,
  policyFaultsMax,
  responseMsMax,
  rolesMax,
  typeRulesMax,
} from '../limits.ts'
import { alarmSeverities, responseActions } from '../response/response-rules.ts'
import { networkProblem } from './network-list.ts'
import { everyCapability, type RoleRules, resourcePattern, typePattern } from './policy.ts'
import { type Explaining, faultsOf, type PolicyFault } from './policy-faults.ts'
import type { Rules } from './rules.ts'

export type { PolicyFault }

/** The rules, or all faults. */
export type ReadPolicy =
  | { readonly ok: true; readonly value: Rules }
  | { readonly ok: false; readonly faults: readonly PolicyFault[] }

/** Reads a parsed document. Sections that it leaves out are taken from `base`. Never throws. */
export function readPolicyDocument(document: unknown, base: Rules): ReadPolicy {
  // An empty YAML file is null, which changes nothing.
  const faults = document === null ? [] : faultsOf(sections, document, '')
  if (faults.length > 0) return { ok: false, faults: faults.slice(0, policyFaultsMax) }
  const { roles, requires, rates, networks, response } = structuredClone(document ?? {}) as Sections
  const value: Rules = {
    policy: roles
      ? mapValues(roles, (role) => ({ sends: [], receives: [], ...role }))
      : base.policy,
    requires: requires ? mapValues(requires, capabilityMaskOf) : base.requires,
    rates: rates?.peer ?? base.rates,
    typeRates: rates?.types ?? base.typeRates,
    networkRates: rates?.network ?? base.networkRates,
    networks: { ...base.networks, ...networks },
    response: {
      ...base.response,
      ...response,
      onAlarm: { ...base.response.onAlarm, ...response?.onAlarm },
      durationsMs: { ...base.response.durationsMs, ...response?.durationsMs },
    },
  }
  return { ok: true, value }
}

/** A document without faults. */
interface Sections {
  readonly roles?: Readonly<Record<string, Partial<RoleRules>>>
  readonly requires?: Readonly<Record<string, readonly CapabilityName[]>>
  readonly rates?: {
    readonly peer?: Rates
    readonly network?: Rates
    readonly types?: Rules['typeRates']
  }
  readonly networks?: Partial<Rules['networks']>
  readonly response?: Partial<Rules['response']>
}

const table = (fields: Fields): Check<unknown> => record(partial(fields))
const each = (names: readonly string[], check: Check<unknown>): Check<unknown> =>
  table(Object.fromEntries(names.map((name) => [name, check])))

const kebabCase = /^[a-z][a-z0-9-]{0,63}$/
const typeName = matching(kebabCase, 'a message type in kebab-case')
const types = listOf(
  matching(typePattern, 'a message type, a prefix such as "swarm-*", or "*"'),
  patternsMax,
)
const capabilities = listOf(oneOf(...everyCapability), everyCapability.length)
const networkList: Explaining = {
  ...listOf(expecting('a network such as 192.0.2.0/24 or 2001:db8::/32', anyText), networksMax),
  explainItem: networkProblem,
}
const rate = whole(1, 1e12)
const rates = each(
  ['messagesPerSecond', 'messagesBurst', 'bytesPerSecond', 'bytesBurst', 'bytesPerDay'],
  rate,
)
const trueOrFalse = expecting('true or false', flag)
const role = table({
  sends: types,
  receives: types,
  except: types,
  publishes: trueOrFalse,
  subscribes: trueOrFalse,
  capabilities,
  resources: listOf(
    matching(resourcePattern, 'a resource such as "model/digits" or "model/*"'),
    patternsMax,
  ),
  lends: trueOrFalse,
  rates,
})

const sections = table({
  roles: mapBy(matching(kebabCase, 'a role in kebab-case'), role, rolesMax),
  requires: mapBy(typeName, capabilities, typeRulesMax),
  rates: table({ peer: rates, network: rates, types: mapBy(typeName, rates, typeRulesMax) }),
  networks: each(['allow', 'deny'], networkList),
  response: table({
    onAlarm: each(alarmSeverities, oneOf(...responseActions.filter((one) => one !== 'revoke'))),
    onEvidence: oneOf(...responseActions),
    durationsMs: each(['limit', 'quarantine', 'block'], whole(1000, responseMsMax)),
    limitedMessagesPerSecond: rate,
    blockedPercentMax: whole(0, 100),
    unblockedMin: whole(0, 1e6),
  }),
})

function mapValues<From, To>(
  map: Readonly<Record<string, From>>,
  convert: (value: From) => To,
): Record<string, To> {
  return Object.fromEntries(Object.entries(map).map(([name, value]) => [name, convert(value)]))
}
