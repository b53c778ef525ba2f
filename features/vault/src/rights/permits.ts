// What agents may do in a vault. Its owners sign permits in their own logs. A permit replaces the one
// before for the same agent, and says up to which batches the old one counts.

import { err, hexEncode, ok, type Result, utf8Encode } from '@myelin/base'
import { count } from '@myelin/base/check'
import { sha256 } from '@myelin/crypto'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { decodeMsgpack, encodeMsgpack } from '@myelin/wire'
import { type BatchPlace, instanceBytes, shortIdBytes } from '../batches/batch.ts'
import { permitsContent } from '../batches/content.ts'
import { VaultError } from '../errors.ts'
import { keyBytesMax, permitsMax, permitVersionMax, rulesMax } from '../limits.ts'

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

/** The last batch of a log that counts under the permits before. */
export interface Cut extends Omit<BatchPlace, 'writer'> {
  readonly id: Uint8Array
}

export interface Permit {
  /** Counts the permits of the vault, from 1 on. */
  readonly version: number
  readonly agent: AgentId
  /** Empty if the agent may do nothing any more. */
  readonly rules: readonly VaultRule[]
  readonly cuts: readonly Cut[]
  /** The marks of data keys that an owner has made. */
  readonly keys?: readonly Uint8Array[]
  /**
   * The versions of the agent's revocations that the author knew. Versions before 0.4.0 write none of the
   * fields from here on. Without this one, a permit for the founder has no effect.
   */
  readonly after?: readonly number[] | undefined
  /** If the agent was an owner: the names of its permits that stay. */
  readonly keeps?: readonly Uint8Array[] | undefined
  /** Whether the agent could read until now, and cannot any more. */
  readonly endsReading?: boolean | undefined
  /** If it names a new key: its number, and how many permits with `endsReading` its maker knew. */
  readonly epoch?: number | undefined
  readonly excludes?: number | undefined
  /** Whether the batches up to the cuts count although earlier permits have ended that. */
  readonly recovers?: boolean | undefined
  /** Further cuts for the agent's permit with this version, because a checkpoint has built on these batches. */
  readonly spares?: { readonly version: number; readonly cuts: readonly Cut[] } | undefined
}

export interface SignedPermit extends Permit {
  readonly by: AgentId
  /** A hash, which is the same if it was withdrawn and written again. */
  readonly name: string
}

const laterFields = {
  after: (value: unknown) => Array.isArray(value) && value.every((one) => count.accepts(one)),
  keeps: (value: unknown) =>
    Array.isArray(value) && value.every((one) => one instanceof Uint8Array),
  endsReading: (value: unknown) => value === true,
  epoch: (value: unknown) => count.accepts(value),
  excludes: (value: unknown) => count.accepts(value),
  recovers: (value: unknown) => value === true,
} as const

export function signedPermit(permit: Permit, by: AgentId): SignedPermit {
  const name = hexEncode(sha256(utf8Encode(by), encodePermits([permit])).subarray(0, shortIdBytes))
  return { ...permit, by, name }
}

export function isOwning({ rules }: Pick<Permit, 'rules'>): boolean {
  return rules.some(({ may }) => may.includes('own'))
}

export function gives({ may }: VaultRule, right: VaultRight): boolean {
  return may.includes(right) || may.includes('own')
}

function laterFieldsOf(permit: object): Partial<Permit> {
  const fields = Object.entries(laterFields).map(([name]) => [name, Reflect.get(permit, name)])
  return Object.fromEntries(fields.filter(([, value]) => value !== undefined && value !== false))
}

export function encodePermits(permits: readonly Permit[]): Uint8Array {
  const plain = permits.map(({ version, agent, rules, cuts, keys = [], spares, ...later }) => ({
    version,
    agent,
    rules: rules.map((rule) =>
      Object.fromEntries(Object.entries(rule).filter(([, value]) => value !== undefined)),
    ),
    cuts: cuts.map(plainCut),
    keys,
    ...laterFieldsOf(later),
    ...(spares && { spares: [spares.version, ...spares.cuts.map(plainCut)] }),
  }))
  return permitsContent(encodeMsgpack(plain))
}

export function decodePermits(content: Uint8Array): Result<readonly Permit[], 'permit_malformed'> {
  const decoded = decodeMsgpack(content.subarray(1))
  if (!decoded.ok || !Array.isArray(decoded.value)) return err('permit_malformed')
  const permits = decoded.value.map(readPermit)
  const isSound = permits.length <= permitsMax && permits.every((permit) => permit !== undefined)
  return isSound ? ok(permits as Permit[]) : err('permit_malformed')
}

function readPermit(value: unknown): Permit | undefined {
  if (typeof value !== 'object' || value === null) return undefined
  const { version, agent, rules, cuts, keys = [] } = value as Record<string, unknown>
  if (!count.accepts(version) || version === 0 || version > permitVersionMax) return undefined
  if (typeof agent !== 'string') return undefined
  if (!Array.isArray(rules) || !Array.isArray(cuts) || rules.length > rulesMax) return undefined
  if (!rules.every(isRule) || !parseAgentId(agent).ok) return undefined
  if (!Array.isArray(keys) || !keys.every((mark) => mark instanceof Uint8Array)) return undefined
  const read = cuts.map(readCut)
  if (read.includes(undefined)) return undefined
  const later = laterFieldsOf(value)
  const isSound = ([name, field]: [string, unknown]) => laterFields[name as 'after'](field)
  if (!Object.entries(later).every(isSound)) return undefined
  const permit = { version, agent: agent as AgentId, rules, cuts: read as Cut[], keys, ...later }
  if (!('spares' in value)) return permit
  const [spared, ...further] = Array.isArray(value.spares) ? value.spares : []
  const spares = { version: spared, cuts: further.map(readCut).filter((cut) => cut !== undefined) }
  return count.accepts(spared) && spares.cuts.length === further.length
    ? { ...permit, spares }
    : undefined
}

function isRule(value: unknown): value is VaultRule {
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

function plainCut({ instance, seq, id }: Cut): readonly unknown[] {
  return [instance, seq, id.subarray(0, shortIdBytes)]
}

function readCut(value: unknown): Cut | undefined {
  if (!Array.isArray(value)) return undefined
  const [instance, seq, id] = value
  const isSound =
    instance instanceof Uint8Array &&
    instance.length === instanceBytes &&
    count.accepts(seq) &&
    id instanceof Uint8Array &&
    id.length === shortIdBytes
  return isSound ? { instance, seq, id } : undefined
}
