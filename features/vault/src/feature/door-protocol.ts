// The methods for programs at the door that carry values, which are plain values here and not base64url.
// docs/reference/sdk-methods.md lists them. Pure.

import { controlTextBytesMax, type MethodSchemas } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { type Check, checks } from '@myelin/wire'
import { batchChangesMax } from '../limits.ts'
import type { ControlVault } from './protocol.ts'
import { keyCheck as key } from './protocol.ts'

export interface DoorChange {
  readonly kind: 'set' | 'delete' | 'add' | 'append'
  readonly key: string
  /** The value for `set`, the amount for `add`, and the bytes for `append`. */
  readonly value?: unknown
}

/** It has no `value` if there is none, or if a faulty member has stored what is no value. */
export interface DoorEntry {
  readonly value?: unknown
  readonly isUnreadable?: true
}

export interface DoorEvent extends DoorEntry {
  readonly key: string
  readonly kind: DoorChange['kind'] | 'reset'
  readonly by: AgentId
  readonly atMs: number
  readonly amount?: number | undefined
  readonly cursor?: string | undefined
}

export interface Placed {
  readonly vault: string
  /** An open transaction that the caller is inside, and so must not wait for. */
  readonly within?: number
}

interface Keyed extends Placed {
  readonly key: string
}

export interface Staged extends Placed {
  readonly transaction?: number
  readonly changes?: readonly DoorChange[]
}

export interface VaultDoorMethods {
  'door/vault-open': { params: { readonly vault: string }; result: ControlVault }
  /** In a `transaction`, it makes the `changes` first, and reads with all of them. */
  'door/vault-get': { params: Keyed & Staged; result: DoorEntry }
  'door/vault-updates': { params: Keyed; result: { readonly updates: readonly Uint8Array[] } }
  'door/vault-set': { params: Keyed & { readonly value: unknown }; result: object }
  'door/vault-delete': { params: Keyed; result: object }
  'door/vault-add': { params: Keyed & { readonly amount?: number }; result: object }
  'door/vault-append': { params: Keyed & { readonly update: Uint8Array }; result: object }
  /** Begins when the transaction has its turn. Closing it stores nothing. */
  'door/vault-transaction': {
    params: Placed
    result: AsyncIterable<{ readonly transaction: number }>
  }
  /** Stores the `changes` together, after those of the `transaction` if there is one. */
  'door/vault-commit': { params: Staged; result: object }
  'door/vault-history': { params: Keyed; result: AsyncIterable<DoorEvent> }
  'door/vault-changes': {
    params: { readonly vault: string; readonly prefix?: string; readonly after?: string }
    result: AsyncIterable<DoorEvent>
  }
  'door/vault-ask': {
    params: Omit<Keyed, 'within'> & { readonly agent: string; readonly purpose?: string }
    result: Partial<DoorEvent>
  }
}

const { count, finite, listOf, optional } = checks
const text = checks.text(controlTextBytesMax)
const value: Check<unknown> = {
  expects: 'given',
  isOptional: false,
  accepts: (given): given is unknown => given !== undefined,
}
const bytes: Check<Uint8Array> = {
  expects: 'bytes',
  isOptional: false,
  accepts: (given) => given instanceof Uint8Array,
}
const change: Check<DoorChange> = {
  expects: 'a change with a kind, a key and, except for "delete", a value',
  isOptional: false,
  accepts: (given): given is DoorChange => {
    const { kind, key: name, value: its, ...others } = Object(given)
    const isKind = its === undefined ? kind === 'delete' : ['set', 'add', 'append'].includes(kind)
    return isKind && typeof name === 'string' && Object.keys(others).length === 0
  },
}

const placed = { vault: text, within: optional(count) }
const keyed = { ...placed, key }
const staged = {
  ...placed,
  transaction: optional(count),
  changes: optional(listOf(change, batchChangesMax)),
}

export const vaultDoorSchemas: MethodSchemas<VaultDoorMethods> = {
  'door/vault-open': { vault: text },
  'door/vault-get': { ...staged, key },
  'door/vault-updates': keyed,
  'door/vault-set': { ...keyed, value },
  'door/vault-delete': keyed,
  'door/vault-add': { ...keyed, amount: optional(finite) },
  'door/vault-append': { ...keyed, update: bytes },
  'door/vault-transaction': placed,
  'door/vault-commit': staged,
  'door/vault-history': keyed,
  'door/vault-changes': { vault: text, prefix: optional(key), after: optional(key) },
  'door/vault-ask': { vault: text, key, agent: text, purpose: optional(text) },
}
