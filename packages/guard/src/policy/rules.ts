// All rules about peers in one value. A policy file creates it, and reloading the file replaces it.

import type { CapabilityMask } from '@myelin/identity'
import type { Rates } from '../allowance.ts'
import { defaultRates } from '../limits.ts'
import { defaultResponse, type ResponseRules } from '../response/response-rules.ts'
import { defaultPolicy } from './default-policy.ts'
import type { Networks } from './network-list.ts'
import { type Policy, ruleOf } from './policy.ts'

/** All rules about peers. */
export interface Rules {
  /** The roles and what they allow. */
  readonly policy: Policy
  /** Capabilities that message types need in addition to their own requirements. */
  readonly requires: Readonly<Record<string, CapabilityMask>>
  /** The rate limits of one peer, unless its role has its own. */
  readonly rates: Rates
  /** The rate limits of one peer for single message types. */
  readonly typeRates: Readonly<Record<string, Rates>>
  /** The rate limits that all peers of one network share. */
  readonly networkRates: Rates
  readonly networks: Networks
  readonly response: ResponseRules
}

/** The rules without any configuration. */
export const defaultRules: Rules = {
  policy: defaultPolicy,
  requires: {},
  rates: defaultRates,
  typeRates: {},
  networkRates: {},
  networks: { allow: [], deny: [] },
  response: defaultResponse,
}

/** Returns the rate limits for these roles. If several roles have a limit, the highest applies. */
export function ratesOf({ policy, rates }: Rules, roles: readonly string[]): Rates {
  const named = roles.flatMap((role) => ruleOf(policy, role)?.rates ?? [])
  const highest = (key: keyof Rates) => {
    const values = named.flatMap((one) => one[key] ?? [])
    return values.length === 0 ? undefined : Math.max(...values)
  }
  const perSecond = highest('messagesPerSecond')
  const bytesPerSecond = highest('bytesPerSecond')
  // A burst belongs to its rate, so the general one does not apply to a role with its own rate.
  return {
    messagesPerSecond: perSecond ?? rates.messagesPerSecond,
    messagesBurst:
      highest('messagesBurst') ?? (perSecond === undefined ? rates.messagesBurst : undefined),
    bytesPerSecond: bytesPerSecond ?? rates.bytesPerSecond,
    bytesBurst:
      highest('bytesBurst') ?? (bytesPerSecond === undefined ? rates.bytesBurst : undefined),
    bytesPerDay: highest('bytesPerDay') ?? rates.bytesPerDay,
  }
}
