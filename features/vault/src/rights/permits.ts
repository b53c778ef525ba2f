// What agents may do in a vault. Its owners sign permits in their own logs. A permit replaces the one
// before for the same agent, and says up to which batches the old one counts.

import { err, hexEncode, ok, type Result, utf8Encode } from '@myelin/base'
import { count } from '@myelin/base/check'
import { sha256 } from '@myelin/crypto'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { decodeMsgpack, encodeMsgpack } from '@myelin/wire'
import { type BatchPlace, instanceBytes, shortIdBytes } from '../batches/batch.ts'
import { permitsContent } from '../batches/content.ts'
import { permitsMax, permitVersionMax, rulesMax } from '../limits.ts'
import { isRule, type VaultRight, type VaultRule } from './rules.ts'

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
