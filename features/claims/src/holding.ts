// What agents have claimed, as programs and people see it.

import { decodeBudget, decodeOwner, readKey, type Vertex } from '@myelin/consensus'
import type { AgentId } from '@myelin/identity'

export interface NameHolding {
  readonly kind: 'name'
  readonly name: string
  /** Undefined if its owner has given it up. `disputed` if an earlier register may have granted it to one of several. */
  readonly owner: AgentId | undefined
}

export interface BudgetHolding {
  readonly kind: 'budget'
  readonly name: string
  /** The agent that has opened it, and can change its total. */
  readonly owner: AgentId
  readonly total: number
  readonly spent: number
  /** Who has spent last, and on what. */
  readonly by: AgentId
  readonly note: string
}

export type Holding = NameHolding | BudgetHolding

/** Returns undefined for a decision, which is no holding. */
export function holdingOf({ key, value, author }: Vertex): Holding | undefined {
  const { kind, name } = readKey(key)
  if (kind === 'name') {
    const owner = decodeOwner(value)
    return { kind, name, owner: owner ? (owner as AgentId) : undefined }
  }
  const budget = kind === 'budget' ? decodeBudget(value) : undefined
  if (budget === undefined) return undefined
  const { owner, total, spent, note } = budget
  return {
    kind: 'budget',
    name,
    owner: owner as AgentId,
    total,
    spent,
    by: author as AgentId,
    note,
  }
}
