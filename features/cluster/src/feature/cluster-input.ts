// Refuses what the stores of a cluster would keep under another name, or treat differently.

import { count, expecting } from '@myelin/base/check'
import { is, type OptionRule } from '@myelin/base/options'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { checkOptions, refusal } from '../call-errors.ts'
import { handoverPrefix, isHandoverKey } from '../handover-keys.ts'
import type { ClusterWriteOptions } from '../locks/cluster-lock.ts'

const condition: OptionRule = {
  ...expecting('a revision, or 0 for a key that must not exist', count),
  // A revision that was not found must not become no condition.
  refusesNull: true,
}

const requiredLock: OptionRule = {
  ...is.object,
  refusesNull: true,
}

export const lockRules = {
  catchUp: is.oneOf('required', 'best-effort', 'none'),
  ttlMs: is.number,
  signal: is.signal,
}
export const changesRules = { prefix: is.text, after: is.text, signal: is.signal }
export const proposeRules = {
  timeoutMs: is.number,
  level: { ...is.oneOf('agreed', 'dag', 'gossip', 'pbft', 'raft'), refusesNull: true },
} as const

/** Half of a surrogate pair has no UTF-8, so two such texts would become one. */
export function checkedText(what: string, text: string): string {
  if (typeof text === 'string' && text.isWellFormed()) return text
  throw refusal(what, 'pass a text without half characters')
}

export function checkedKey(key: string): string {
  if (isHandoverKey(checkedText('key', key)))
    throw refusal('key', `"${handoverPrefix}" is reserved`)
  return key
}

export function checkedCondition(
  call: string,
  key: string,
  options: ClusterWriteOptions,
): { readonly key: string; readonly if?: number } {
  checkOptions(call, options, { if: condition, lock: requiredLock })
  checkedKey(key)
  return options.if === undefined ? { key } : { key, if: options.if }
}

/** Each id once, because a member that is named twice would count twice and vote once. */
export function checkedAgents(what: string, agents: readonly AgentId[]): readonly AgentId[] {
  const isId = (one: unknown) => typeof one === 'string' && parseAgentId(one).ok
  if (Array.isArray(agents) && agents.every(isId)) return [...new Set(agents)]
  throw refusal(what, 'pass an array with the ids of agents, not their names')
}
