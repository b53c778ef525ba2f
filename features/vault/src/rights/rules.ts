// The rules of a permit, and the checks of those that a program gives.

import { count } from '@myelin/base/check'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { VaultError } from '../errors.ts'
import { keyBytesMax, rulesMax } from '../limits.ts'

/**
 * - `read`: gets the keys, so it can read everything.
 * - `write`: changes entries below the prefix.
 * - `carry`: keeps and forwards the vault without reading it.
 * - `ask`: gets single entries below the prefix from an agent that can read them.
 * - `own`: may do all that the founder can.
 */
export const vaultRights = ['read', 'write', 'carry', 'ask', 'own'] as const

export type VaultRight = (typeof vaultRights)[number]

export interface VaultRule {
  readonly may: readonly VaultRight[]
  /** Only for entries whose key begins like this. Without it, for all. */
  readonly prefix?: string | undefined
  /** Entries below these prefixes are blocked for `write` and `ask`, whatever another rule permits. */
  readonly except?: readonly string[] | undefined
  /** What the data may be used for. */
  readonly purpose?: string | undefined
  readonly untilMs?: number | undefined
}

const ruleFields = ['may', 'prefix', 'except', 'purpose', 'untilMs']

const ruleForm = `it has "may", an array of ${vaultRights.join(', ')}, and can have the texts "prefix" and "purpose", the array "except", and "untilMs" in whole milliseconds`

export function isOwning({ rules }: { readonly rules: readonly VaultRule[] }): boolean {
  return rules.some(({ may }) => may.includes('own'))
}

/**
 * Throws `VAULT_INPUT` for a grant that would not mean what it says. A copy ignores fields that it does
 * not know, so a misspelt limit would grant everything.
 */
export function requireGrant(agent: AgentId, rules: readonly VaultRule[]): void {
  requireAgentId(agent)
  if (!Array.isArray(rules) || rules.length > rulesMax)
    throw new VaultError('VAULT_INPUT', `pass an array of up to ${rulesMax} rules; [] revokes`)
  for (const rule of rules) {
    const fields = typeof rule === 'object' && rule !== null ? Object.keys(rule) : []
    const unknown = fields.find((field) => !ruleFields.includes(field))
    if (unknown === undefined && isRule(rule)) continue
    const fault = unknown === undefined ? 'is not valid' : `has no field "${unknown}"`
    throw new VaultError('VAULT_INPUT', `a rule ${fault}; ${ruleForm}`)
  }
  const isLimited = ({ prefix, except, untilMs }: VaultRule) =>
    Boolean(prefix || except?.length) || untilMs !== undefined
  if (isOwning({ rules }) && rules.some(isLimited))
    throw new VaultError('VAULT_INPUT', 'an owner cannot be limited to some keys, or to some time')
}

/** Throws `VAULT_INPUT` for anything else, such as the name of an agent. */
export function requireAgentId(agent: AgentId): void {
  if (typeof agent === 'string' && parseAgentId(agent).ok) return
  const message = `"${String(agent).slice(0, 80)}" is no id of an agent; agent.peers() has the ids`
  throw new VaultError('VAULT_INPUT', message)
}

export function isRule(value: unknown): value is VaultRule {
  if (typeof value !== 'object' || value === null) return false
  const { may, prefix, except = [], purpose, untilMs } = value as Record<string, unknown>
  const isText = (text: unknown) =>
    text === undefined || (typeof text === 'string' && text.length <= keyBytesMax)
  return (
    Array.isArray(may) &&
    may.every((right) => vaultRights.includes(right)) &&
    isText(prefix) &&
    Array.isArray(except) &&
    except.length <= rulesMax &&
    except.every((one) => typeof one === 'string' && isText(one)) &&
    isText(purpose) &&
    (untilMs === undefined || count.accepts(untilMs))
  )
}
