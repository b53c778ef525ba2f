// Refuses what the stores of a cluster would keep under another name, or treat differently.

import { type AgentId, parseAgentId } from '@myelin/identity'
import { refusal } from '../cluster-members.ts'

/** Half of a surrogate pair has no UTF-8, so two such texts would become one. */
export function checkedText(what: string, text: string): string {
  if (typeof text === 'string' && text.isWellFormed()) return text
  throw refusal(what, 'pass a text without half characters')
}

export function checkedCondition(
  key: string,
  { if: expected, ...others }: { readonly if?: number | undefined },
): { readonly key: string; readonly if?: number } {
  checkedText('key', key)
  // A misspelt condition must not become none.
  const misspelt = Object.keys(others).find((name) => /^if|^rev|^expect|^when/i.test(name))
  if (misspelt !== undefined) throw refusal(`option "${misspelt}"`, 'a condition is called "if"')
  if (expected === undefined) return { key }
  if (Number.isSafeInteger(expected) && expected >= 0) return { key, if: expected }
  throw refusal('condition', '"if" is a revision, or 0 for a key that must not exist')
}

/** A misspelt guarantee must not become a weaker one. */
export function requireOneOf(what: string, given: string, known: readonly string[]): void {
  if (!known.includes(given)) throw refusal(`option "${what}"`, `pass one of ${known.join(', ')}`)
}

/** Each id once, because a member that is named twice would count twice and vote once. */
export function checkedAgents(what: string, agents: readonly AgentId[]): readonly AgentId[] {
  const isId = (one: unknown) => typeof one === 'string' && parseAgentId(one).ok
  if (Array.isArray(agents) && agents.every(isId)) return [...new Set(agents)]
  throw refusal(what, 'pass an array with the ids of agents, not their names')
}
