// What members can claim in the DAG of their agents, and the rules for it. Each has a key of its own:
//
//   name/…    the id of the agent that has the name, empty if it was given up
//   budget/…  owner · total(u53) · spent(u53) · what the last part was spent on
//   topic/…   a value that stays for good
//
// A name is its owner's until the owner gives it up. All members can spend from a budget, but not more than is left.

import { ByteReader, utf8Decode, utf8Encode } from '@myelin/base'
import { bytesOf, readText, writeText } from '../pbft/fields.ts'
import type { NodeId } from '../raft/membership.ts'
import type { Vertex } from './messages.ts'

export interface Budget {
  readonly owner: NodeId
  readonly total: number
  readonly spent: number
  /** What the last part was spent on. */
  readonly note: string
}

export type HoldingKind = 'name' | 'budget' | 'topic'

/** The same name has the same key, however its letters are composed. */
export function keyOf(kind: HoldingKind, name: string): string {
  return `${kind}/${name.normalize('NFC')}`
}

/** Returns the kind and the name of a key. */
export function readKey(key: string): { readonly kind: string; readonly name: string } {
  const at = key.indexOf('/')
  return { kind: key.slice(0, Math.max(0, at)), name: key.slice(at + 1) }
}

export function encodeOwner(owner: NodeId): Uint8Array {
  return utf8Encode(owner)
}

/** Returns an empty text for a name that its owner has given up. */
export function decodeOwner(value: Uint8Array): NodeId | undefined {
  return utf8Decode(value)
}

export function encodeBudget({ owner, total, spent, note }: Budget): Uint8Array {
  return bytesOf((writer) => writeText(writeText(writer, owner).u53(total).u53(spent), note))
}

export function decodeBudget(value: Uint8Array): Budget | undefined {
  const reader = new ByteReader(value)
  const [owner, total, spent] = [readText(reader), reader.u53(), reader.u53()]
  const budget = { owner, total, spent, note: readText(reader) }
  return reader.isComplete ? budget : undefined
}

/** The rule of a DAG for holdings. */
export function isHoldingAllowed(next: Vertex, before: Vertex | undefined): boolean {
  const { kind, name } = readKey(next.key)
  // Names that look the same could have two owners otherwise.
  if (name === '' || name !== name.normalize('NFC')) return false
  if (kind === 'topic') return before === undefined
  if (kind === 'name') return mayName(next, before && decodeOwner(before.value))
  if (kind === 'budget') return maySpend(next, before && decodeBudget(before.value))
  return false
}

function mayName({ author, value }: Vertex, owner: NodeId | undefined): boolean {
  const next = decodeOwner(value)
  const isFree = owner === undefined || owner === ''
  // An owner cannot hand the name on, because the other one has signed nothing.
  return isFree ? next === author : owner === author && (next === '' || next === author)
}

function maySpend({ author, value }: Vertex, before: Budget | undefined): boolean {
  const next = decodeBudget(value)
  if (next === undefined || next.spent > next.total) return false
  if (before === undefined) return next.owner === author && next.spent === 0
  if (next.owner !== before.owner) return false
  const isSpending = next.total === before.total && next.spent > before.spent
  return isSpending || (author === before.owner && next.spent === before.spent)
}
