// What a register has taken over from the one before it. Each row stands before the first version of its key. Pure.

import { base64urlDecode, base64urlEncode, emptyBytes } from '@myelin/base'
import {
  type Budget,
  decodeBudget,
  decodeOwner,
  encodeBudget,
  encodeOwner,
  isHoldingAllowed,
  keyOf,
  readKey,
  type Vertex,
} from '@myelin/consensus'

export interface Inherited {
  readonly key: string
  /** base64url. */
  readonly value: string
  readonly author: string
}

/** Owns a name, or has decided a topic, that one of several agents may have been granted. */
export const disputed = 'disputed'

/** The first decision of a successor, which shows that a quorum has begun it. */
export function agreementKey(lineage: string | undefined): string {
  return keyOf('topic', `successor ${lineage}`)
}

export class Heritage {
  readonly rows: readonly Inherited[]
  readonly #vertices: ReadonlyMap<string, Vertex>
  readonly #members: readonly string[]

  constructor(rows: readonly Inherited[], members: readonly string[]) {
    const unsigned = { version: 0, sequence: 0, parents: [], signature: emptyBytes }
    const vertexOf = ({ key, value, author }: Inherited): Vertex => ({
      ...unsigned,
      key,
      author,
      value: base64urlDecode(value) ?? emptyBytes,
    })
    this.rows = rows
    this.#vertices = new Map(rows.map((row) => [row.key, vertexOf(row)]))
    this.#members = members
  }

  get(key: string): Vertex | undefined {
    return this.#vertices.get(key)
  }

  /** The rule of the register. Any member may free a name whose owner is no member. */
  allows(next: Vertex, decided: Vertex | undefined): boolean {
    const before = decided ?? this.get(next.key)
    if (isHoldingAllowed(next, before)) return true
    const owner = readKey(next.key).kind === 'name' && before && decodeOwner(before.value)
    return Boolean(owner) && next.value.length === 0 && !this.#members.includes(owner as string)
  }
}

/** Any of these claims for one place may have been granted, so the result grants none of them again. */
export function mergeOpen(rivals: readonly Vertex[]): Inherited {
  const rows = rivals.map(({ key, value, author }) => ({
    key,
    value: base64urlEncode(value),
    author,
  }))
  const order = (row: Inherited) => `${row.author} ${row.value}`
  const first = rows.reduce((least, row) => (order(row) < order(least) ? row : least))
  if (rows.every(({ value }) => value === first.value)) return first
  const { key } = first
  if (readKey(key).kind !== 'budget')
    return { key, value: base64urlEncode(encodeOwner(disputed)), author: disputed }
  const budgets = rivals.map(({ value }) => decodeBudget(value) as Budget)
  const spent = Math.max(...budgets.map((budget) => budget.spent))
  const total = Math.max(spent, Math.min(...budgets.map((budget) => budget.total)))
  const [owner = disputed] = budgets.map((budget) => budget.owner).sort()
  return { ...first, value: base64urlEncode(encodeBudget({ owner, total, spent, note: '' })) }
}
