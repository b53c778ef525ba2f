// When locks and votes end in a cluster whose members may lie. Pure.
//
// A term is the time from a proposal, or from the taking or last renewal of a lock, until its end.
// No member's word on the time is believed. Each measures the term on its own clock, from the moment
// at which it has applied the command, and then reports that it is over. It ends when more members
// have done so than may lie. One of those is honest, so it cannot end early; and the honest members
// alone are enough, so it does end.

import type { NodeId } from '../raft/membership.ts'
import type { CommandOrigin } from '../replica/ports.ts'

export interface Term {
  /** The place of the command that began it, so no other term has this number. */
  readonly revision: number
  readonly kind: 'lock' | 'decision'
  /** The key of the lock, or the id of the decision. */
  readonly name: string
  /** The author of that command. */
  readonly holder: NodeId
  readonly forMs: number
  /** The room that it takes of its holder. */
  readonly bytes: number
  /** The members that have reported its end. */
  readonly witnesses: readonly NodeId[]
  /** Enough of them have. The lock cannot be renewed, and any member can release it. */
  readonly isOver: boolean
}

export interface SavedTerms {
  readonly terms: readonly Term[]
  readonly times: readonly (readonly [NodeId, number])[]
}

export class Terms {
  readonly #byRevision = new Map<number, Term>()
  readonly #revisions = new Map<string, number>()
  readonly #bytes = new Map<NodeId, number>()
  /** The latest time that each member has told. */
  readonly #times: Map<NodeId, number>

  constructor({ terms, times }: SavedTerms = { terms: [], times: [] }) {
    for (const term of terms) this.#add(term)
    this.#times = new Map(times)
  }

  get all(): readonly Term[] {
    return [...this.#byRevision.values()]
  }

  get saved(): SavedTerms {
    return { terms: this.all, times: [...this.#times] }
  }

  of(kind: Term['kind'], name: string): Term | undefined {
    const revision = this.#revisions.get(`${kind}/${name}`)
    return revision === undefined ? undefined : this.#byRevision.get(revision)
  }

  bytesOf(holder: NodeId): number {
    return this.#bytes.get(holder) ?? 0
  }

  /** What was reported of an earlier term of the same lock counts no more. */
  begin(term: Omit<Term, 'witnesses' | 'isOver'>): void {
    this.remove(term.kind, term.name)
    this.#add({ ...term, witnesses: [], isOver: false })
  }

  remove(kind: Term['kind'], name: string): void {
    const term = this.of(kind, name)
    if (term === undefined) return
    const bytes = this.bytesOf(term.holder) - term.bytes
    if (bytes > 0) this.#bytes.set(term.holder, bytes)
    else this.#bytes.delete(term.holder)
    this.#byRevision.delete(term.revision)
    this.#revisions.delete(`${kind}/${name}`)
  }

  /** Notes that the author has seen the end of a term. Returns the term if it is over. */
  witness(revision: number, { author, members, liarsMax }: CommandOrigin): Term | undefined {
    const term = this.#byRevision.get(revision)
    if (term === undefined) return undefined
    const witnesses = members.filter((one) => one === author || term.witnesses.includes(one))
    const isOver = term.isOver || witnesses.length > liarsMax
    this.#byRevision.set(revision, { ...term, witnesses, isOver })
    return isOver ? term : undefined
  }

  /** Notes the time of the author. Returns the latest that more members have told than may lie. */
  tell(nowMs: number, { author, members, liarsMax }: CommandOrigin): number {
    if (nowMs > (this.#times.get(author) ?? 0)) this.#times.set(author, nowMs)
    const times = members.map((member) => this.#times.get(member) ?? 0)
    return times.sort((a, b) => b - a)[liarsMax] ?? 0
  }

  #add(term: Term): void {
    this.#bytes.set(term.holder, this.bytesOf(term.holder) + term.bytes)
    this.#byRevision.set(term.revision, term)
    this.#revisions.set(`${term.kind}/${term.name}`, term.revision)
  }
}
