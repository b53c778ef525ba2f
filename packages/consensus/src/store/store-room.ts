// How much a store holds. No member can make it so large that its snapshot is unreadable. Where members
// may lie, none can take the room of the locks and decisions of others. Pure.

import { isBytes, utf8Length } from '@myelin/base'
import {
  decisionsKept,
  memberBytesMax,
  raftDecisionsBytesMax,
  raftValuesBytesMax,
  termBytesMin,
  valuesBytesMax,
} from '../limits.ts'
import type { StoreCommand } from './commands.ts'
import type { StoredDecision } from './decision.ts'
import type { Terms } from './terms.ts'

/** What a row takes in a snapshot besides its key and value. */
const rowBytes = 40

interface Contents {
  readonly values: ReadonlyMap<string, { readonly value: Uint8Array }>
  readonly valuesBytes: number
  readonly terms: Terms
}

interface RaftContents {
  get(key: string): { readonly value: Uint8Array } | undefined
  readonly valuesBytes: number
  readonly decisions: ReadonlyMap<string, StoredDecision>
  fences(prefix: string): ReadonlyMap<string, number>
}

/** 0 for a key that has no value. */
export function bytesOfValue(key: string, row: { readonly value: Uint8Array } | undefined): number {
  return row === undefined ? 0 : rowBytes + utf8Length(key) + lengthOf(row.value)
}

/** The name stands in the snapshot twice. */
export function bytesOfTerm(
  name: string,
  content: { readonly owner: string } | Pick<StoredDecision, 'topic' | 'value'>,
): number {
  const bytes =
    'owner' in content
      ? utf8Length(content.owner)
      : utf8Length(content.topic) + lengthOf(content.value)
  return termBytesMin + 2 * utf8Length(name) + bytes
}

export function hasRoom(
  command: StoreCommand,
  author: string,
  { values, valuesBytes, terms }: Contents,
): boolean {
  const leftBytes = memberBytesMax - terms.bytesOf(author)
  switch (command.op) {
    case 'put': {
      const { key } = command
      const moreBytes = bytesOfValue(key, command) - bytesOfValue(key, values.get(key))
      return moreBytes <= 0 || valuesBytes + moreBytes <= valuesBytesMax
    }
    case 'lock': {
      const { key, owner } = command
      return terms.of('lock', key) !== undefined || bytesOfTerm(key, { owner }) <= leftBytes
    }
    case 'propose':
      return bytesOfTerm(command.id, { topic: command.topic, value: command.value }) <= leftBytes
    default:
      return true
  }
}

/** What the leader of Raft lets into its log. A small proposal pushes an old one out, so it always fits. */
export function hasRaftRoom(command: StoreCommand, store: RaftContents): boolean {
  if (command.op === 'put') {
    const { key } = command
    const moreBytes = bytesOfValue(key, command) - bytesOfValue(key, store.get(key))
    return moreBytes <= 0 || store.valuesBytes + moreBytes <= raftValuesBytesMax
  }
  if (command.op === 'lock' && command.key.length > termBytesMin) {
    const keys = new Set(store.fences('').keys()).add(command.key)
    return [...keys].reduce((sum, key) => sum + utf8Length(key), 0) <= memberBytesMax
  }
  if (command.op !== 'propose') return true
  let bytes = bytesOfTerm(command.id, command)
  if (bytes <= 4 * termBytesMin) return true
  for (const [id, decision] of store.decisions) bytes += bytesOfTerm(id, decision)
  return bytes <= raftDecisionsBytesMax
}

/**
 * The decisions that make room for a new one of `by`: its own oldest, and the oldest of the member
 * that has the most. So no member can push out an open decision, or the latest ones of others.
 */
export function dispensableOf(
  decisions: ReadonlyMap<string, StoredDecision>,
  by: string,
): readonly string[] {
  const made = new Map<string, string[]>()
  const dispensable: string[] = []
  let ownBytes = 0
  for (const [id, decision] of [...decisions].reverse()) {
    if (decision.outcome === 'open') continue
    if (decision.by === by) ownBytes += bytesOfTerm(id, decision)
    const ids = made.get(decision.by) ?? []
    made.set(decision.by, ids)
    if (decision.by === by && ownBytes > memberBytesMax) dispensable.push(id)
    else ids.push(id)
  }
  if (decisions.size - dispensable.length <= decisionsKept) return dispensable
  const [most = []] = [...made.values()].sort((a, b) => b.length - a.length)
  return [...dispensable, ...most.slice(1).slice(-1)]
}

/** The first version has stored values of any type. */
function lengthOf(value: unknown): number {
  return isBytes(value) ? value.length : 0
}
