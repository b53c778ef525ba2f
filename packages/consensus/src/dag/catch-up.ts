// How a member learns what was decided while it was away: it asks another one for all that is new since it last asked it.
// Certificates prove themselves, so it does not matter which one answers.

import type { NodeId } from '../raft/membership.ts'
import type { Decisions } from './decisions.ts'
import { newsMax } from './limits.ts'
import type { DagMessageOf } from './messages.ts'
import type { DagOutput } from './output.ts'

export interface CatchUpParts {
  readonly id: NodeId
  readonly members: readonly NodeId[]
  readonly decisions: Decisions
  readonly out: DagOutput
  random(): number
}

export class CatchUp {
  readonly #parts: CatchUpParts
  /** Numbers of decisions mean something in one life of a member only. */
  readonly #life: number
  readonly #heard = new Map<NodeId, { readonly life: number; readonly upTo: number }>()

  constructor(parts: CatchUpParts) {
    this.#parts = parts
    this.#life = Math.floor(parts.random() * 2 ** 32)
  }

  /** Whether no other member has answered yet. */
  get isNew(): boolean {
    return this.#heard.size === 0
  }

  askAll(): void {
    for (const member of this.#parts.members) if (member !== this.#parts.id) this.ask(member)
  }

  askOne(): void {
    const { members, id, random } = this.#parts
    const others = members.filter((member) => member !== id)
    const one = others[Math.floor(random() * others.length)]
    if (one !== undefined) this.ask(one)
  }

  ask(to: NodeId): void {
    const { life = 0, upTo: after = 0 } = this.#heard.get(to) ?? {}
    const { state } = this.#parts.decisions
    this.#parts.out.send({ kind: 'ask-news', life, after, state }, to)
  }

  answer(to: NodeId, { life, after, state }: DagMessageOf<'ask-news'>): void {
    const { decisions, out } = this.#parts
    const { upTo } = decisions
    const isSame = state === decisions.state
    const news = isSame ? { upTo, decided: [] } : decisions.news(life === this.#life ? after : 0)
    out.send({ kind: 'news', life: this.#life, ...news }, to)
  }

  /** Call this with an answer after its decisions have been taken. */
  heard(from: NodeId, { life, upTo, decided }: DagMessageOf<'news'>): void {
    this.#heard.set(from, { life, upTo })
    if (decided.length === newsMax) this.ask(from)
  }
}
