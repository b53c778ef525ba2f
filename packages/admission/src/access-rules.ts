// The rules of the guard and its policy engine, as the configuration describes them.

import { readFile } from 'node:fs/promises'
import { describeError } from '@myelin/base'
import type { CoreConfiguration } from '@myelin/config'
import { describeFault } from '@myelin/config'
import { NodeError } from '@myelin/feature'
import { defaultRules, type Policy, type PolicyEngine, type Rules } from '@myelin/guard'
import { readPolicyFile } from './policy-file.ts'

/** The rules without a policy file. */
export function rulesOf(configuration: CoreConfiguration, policy?: Policy): Rules {
  const { rates, access, response } = configuration
  const { messagesPerSecond, burst, bytesPerSecond, bytesPerDay } = rates
  const { networkMessagesPerSecond } = rates
  const { limitMs, quarantineMs, blockMs } = response
  const { limitedMessagesPerSecond, blockedPercentMax, unblockedMin } = response
  return {
    ...defaultRules,
    policy: policy ?? defaultRules.policy,
    rates: {
      messagesPerSecond,
      messagesBurst: burst,
      bytesPerSecond,
      bytesBurst: bytesPerSecond,
      bytesPerDay: bytesPerDay === 0 ? undefined : bytesPerDay,
    },
    networkRates:
      networkMessagesPerSecond === 0 ? {} : { messagesPerSecond: networkMessagesPerSecond },
    networks: { allow: access.allow, deny: access.deny },
    response: {
      ...defaultRules.response,
      durationsMs: { limit: limitMs, quarantine: quarantineMs, block: blockMs },
      limitedMessagesPerSecond,
      blockedPercentMax,
      unblockedMin,
    },
  }
}

export async function rulesOfFile(path: string, base: Rules): Promise<Rules> {
  const read = await readPolicyFile(path, base)
  if (read.ok) return read.value
  const faults = read.faults.map(describeFault).join('; ')
  const message = `the policy file has errors: ${faults}`
  throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
}

export async function engineOf(
  path: string | undefined,
  given: PolicyEngine | undefined,
): Promise<PolicyEngine | undefined> {
  if (given !== undefined || path === undefined) return given
  const policies = await readFile(path, 'utf8').catch((cause) => {
    const message = `cannot read the file in access.cedarFile (${describeError(cause)}); correct the setting or the file`
    throw new NodeError('NODE_CONFIGURATION', message, { cause, kind: 'usage' })
  })
  const { cedarEngine } = await import('@myelin/guard/cedar')
  return await cedarEngine(policies)
}

/** A misspelt role would leave the real one open to all. */
export function checkAttestedRoles({ certificates }: CoreConfiguration, policy: Policy): void {
  const unknown = unknownRole(certificates.attestedRoles, policy)
  if (unknown === undefined) return
  const message = `certificates.attestedRoles names "${unknown}", which the policy lacks; use one of ${Object.keys(policy).join(', ')}`
  throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
}

/** Returns the first of these roles that the policy lacks. */
export function unknownRole(roles: readonly string[], policy: Policy): string | undefined {
  return roles.find((role) => !Object.hasOwn(policy, role))
}
