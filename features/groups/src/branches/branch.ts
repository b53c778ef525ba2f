// Two branches of a group that begin at the same epoch, compared by what their commits do. Each
// commit is valid on its own branch. That is not enough to follow it, because a member can keep an
// old state and commit on it later. Pure.
//
// - A branch is *overruled* if it holds a change for which the other has taken the right away.
// - The decisions of admins that the other branch lacks are *debts*. A member does not move while
//   there are any, unless an admin has removed it there. An admin moves, and makes them again
//   before it sends anything.

import type { AgentId } from '@myelin/identity'
import type { Change } from '../epochs/change.ts'
import type { Charter } from '../epochs/charter.ts'
import type { CommitFacts } from '../epochs/commit-rules.ts'

/** One commit, with the charter before and after it. */
export interface Move {
  readonly facts: CommitFacts
  readonly before: Charter
  readonly after: Charter
}

/** The commits since the fork, and the state after the last one. */
export interface Branch {
  readonly moves: readonly Move[]
  readonly charter: Charter
  readonly members: ReadonlySet<AgentId>
}

type List = 'members' | 'admins' | 'removed'
type Setting = 'name' | 'invites' | 'isOpen'

/** One thing that a commit changes: whether an agent is in a list, or a setting of the charter. */
type Fact =
  | { readonly field: List; readonly agent: AgentId; readonly value: boolean }
  | { readonly field: Setting; readonly agent?: undefined; readonly value: string | boolean }

export type Effect = Fact & { readonly move: Move }

export function isOverruled(branch: Branch, other: Branch): boolean {
  const theirs = outcomeOf(other)
  const lasting = outcomeOf(branch)
  /** What the other branch has decided and this one has not caught up with. */
  const decided = new Set([...theirs.values()].filter(isDecision).map(textOf))
  /** Agents that owe their place or their rights to a change that is overruled. */
  const tainted = new Set<AgentId>()
  for (const move of branch.moves) {
    const effects = effectsOf(move)
    for (const effect of effects) {
      if (theirs.get(keyOf(effect))?.value === effect.value) continue
      if (!tainted.has(move.facts.by) && !isForbidden(effect, decided)) continue
      if (lasting.get(keyOf(effect))?.move === move) return true
      if (effect.agent !== undefined && effect.value && effect.field !== 'removed')
        tainted.add(effect.agent)
    }
    for (const effect of effects.filter(isDecision)) decided.delete(textOf(effect))
  }
  return false
}

/** Whether the agent has left on this branch, or an admin has begun to remove it. */
export function hasLeft(agent: AgentId, branch: Branch): boolean {
  const hasDeparted = outcomeOf(branch).get(keyOf({ field: 'members', agent }))?.value === false
  return hasDeparted || isBarredBy(decisionsOf(branch), agent)
}

/** Whether the agent was removed on `theirs` by a member that is an admin on both branches. */
export function isExpelled(agent: AgentId, ours: Branch, theirs: Branch): boolean {
  const effect = outcomeOf(theirs).get(keyOf({ field: 'members', agent }))
  if (effect?.value !== false) return false
  return isDecision(effect) && ours.charter.admins.includes(effect.move.facts.by)
}

/** The decisions of admins on `ours` that a move to `theirs` would undo. */
export function debtsOf(ours: Branch, theirs: Branch): Effect[] {
  const decided = decisionsOf(theirs)
  // A decision that was made there too has been caught up with, even if an admin has changed it again.
  const effects = theirs.moves.flatMap(effectsOf)
  const made = new Set(effects.filter((one) => isDecision(one) || isEntry(one)).map(textOf))
  return [...outcomeOf(ours).values()].filter((effect) => {
    const { by } = effect.move.facts
    const isVoid = isBarredBy(decided, by) || isDeposedBy(decided, by)
    return isDecision(effect) && !isVoid && !made.has(textOf(effect)) && !holds(effect, theirs)
  })
}

/** Whether the effect lets an agent in. Only the member that has its keys can do that again. */
export function isEntry({ field, value }: Fact): boolean {
  return field === 'members' && value === true
}

/** The changes with which an admin settles debts on a branch with the charter `before`. */
export function repairsOf(debts: readonly Effect[], before: Charter): Change[] {
  let charter = before
  const agents: AgentId[] = []
  for (const debt of debts) {
    if (debt.agent === undefined) charter = { ...charter, [debt.field]: debt.value }
    else if (debt.field !== 'members') {
      const others = charter[debt.field].filter((agent) => agent !== debt.agent)
      charter = { ...charter, [debt.field]: debt.value ? [...others, debt.agent] : others }
    } else if (!debt.value) agents.push(debt.agent)
  }
  return [
    ...(charter === before ? [] : [{ kind: 'charter' as const, charter, before }]),
    ...(agents.length === 0 ? [] : [{ kind: 'remove' as const, agents }]),
  ]
}

/** How much is lost with a branch, the least first. */
export const weights = {
  keys: 0,
  /** Plain members have added or taken out others. */
  members: 1,
  /** An admin has committed after such a change. */
  confirmed: 2,
  /** An admin has added members. */
  entries: 3,
  /** An admin has removed members or amended the charter. */
  rules: 4,
} as const

export function weightOf({ moves }: Branch): number {
  let weight: number = weights.keys
  for (const move of moves) {
    if (weight === weights.members && isDecision({ move })) weight = weights.confirmed
    for (const effect of effectsOf(move)) {
      const decided = isEntry(effect) ? weights.entries : weights.rules
      weight = Math.max(weight, isDecision(effect) ? decided : weights.members)
    }
  }
  return weight
}

/** Whether `other` has all that the branch has changed. */
export function isContained(branch: Branch, other: Branch): boolean {
  return [...outcomeOf(branch).values()].every((effect) => holds(effect, other))
}

function isForbidden(effect: Effect, decided: ReadonlySet<string>): boolean {
  const { by, isJoin } = effect.move.facts
  if (isBarredBy(decided, by)) return true
  if (isDecision(effect) && !isDeposedBy(decided, by)) return false
  // Any member may complete the departure of another.
  if (!isEntry(effect)) return isDecision(effect)
  if (effect.agent !== undefined && isBarredBy(decided, effect.agent)) return true
  const closing: Fact = isJoin
    ? { field: 'isOpen', value: false }
    : { field: 'invites', value: 'admins' }
  return decided.has(textOf(closing))
}

function isBarredBy(decided: ReadonlySet<string>, agent: AgentId): boolean {
  return (
    decided.has(textOf({ field: 'members', agent, value: false })) ||
    decided.has(textOf({ field: 'removed', agent, value: true }))
  )
}

function isDeposedBy(decided: ReadonlySet<string>, agent: AgentId): boolean {
  return decided.has(textOf({ field: 'admins', agent, value: false }))
}

function isDecision({ move }: Pick<Effect, 'move'>): boolean {
  return move.before.admins.includes(move.facts.by)
}

function decisionsOf(branch: Branch): Set<string> {
  return new Set([...outcomeOf(branch).values()].filter(isDecision).map(textOf))
}

/** The last effect on each thing that the branch has changed. */
function outcomeOf({ moves }: Branch): Map<string, Effect> {
  return new Map(moves.flatMap(effectsOf).map((effect) => [keyOf(effect), effect]))
}

function effectsOf(move: Move): Effect[] {
  const { facts, before, after } = move
  const effects: Effect[] = []
  const list = (field: List, added: Iterable<AgentId>, removed: Iterable<AgentId>): void => {
    for (const agent of added) effects.push({ field, agent, value: true, move })
    for (const agent of removed) effects.push({ field, agent, value: false, move })
  }
  list('members', facts.added, facts.removed)
  if (before === after) return effects
  for (const field of ['admins', 'removed'] as const) {
    const [old, next] = [new Set(before[field]), new Set(after[field])]
    const added = after[field].filter((agent) => !old.has(agent))
    const dropped = before[field].filter((agent) => !next.has(agent))
    list(field, added, dropped)
  }
  for (const field of ['name', 'invites', 'isOpen'] as const)
    if (before[field] !== after[field]) effects.push({ field, value: after[field], move })
  return effects
}

function holds(fact: Fact, { charter, members }: Branch): boolean {
  if (fact.agent === undefined) return charter[fact.field] === fact.value
  const { field, agent, value } = fact
  return (field === 'members' ? members.has(agent) : charter[field].includes(agent)) === value
}

function keyOf({ field, agent }: Pick<Fact, 'field' | 'agent'>): string {
  return `${field} ${agent ?? ''}`
}

function textOf(fact: Fact): string {
  return `${keyOf(fact)} ${fact.value}`
}
