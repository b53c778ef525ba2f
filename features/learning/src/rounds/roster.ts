// The workers of a training. Each keeps its place from round to round, since its data stays where it is. The roster
// knows who is missing and why, and whose answers were refused.

import { utf8Encode } from '@myelin/base'
import { reply } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'

export interface Member {
  readonly agent: AgentId
  /** What it calls itself. */
  name?: string | undefined
  /** Why it gives no result at present. */
  absence?:
    | { readonly kind: 'left' | 'failed' | 'late' | 'stopped'; readonly reason: string }
    | undefined
  /** What its last task of each kind took. */
  tookMs?: Readonly<Record<string, number>>
}

export class Roster<Known extends Member = Member> {
  readonly members: Known[] = []
  /** The reason for the last refusal of each worker. */
  readonly refusals: Map<AgentId, string> = new Map()
  /** How many answers were refused. */
  rejected = 0
  readonly #wanted: number

  constructor(wanted: number) {
    this.#wanted = wanted
  }

  get present(): readonly Known[] {
    return this.members.filter(({ absence }) => absence === undefined)
  }

  /** How many results a whole round has. */
  get size(): number {
    return Math.max(this.#wanted, this.members.length)
  }

  find(agent: AgentId): Known | undefined {
    return this.members.find((member) => member.agent === agent)
  }

  /** A worker that was started again without its folder is a new agent, and gets the place of one that is gone. */
  admit(newcomer: Known, isGone: (member: Known) => boolean): Known {
    const member = this.find(newcomer.agent) ?? newcomer
    member.absence = undefined
    if (this.members.includes(member)) return member
    const free = this.members.findIndex(isGone)
    if (free < 0 || this.members.length < this.#wanted) this.members.push(member)
    else this.members[free] = member
    return member
  }

  /** Gives the members of an earlier start their places again, also if they are not back yet. */
  restore(earlier: readonly Known[]): void {
    const here = this.members.splice(0)
    for (const member of earlier) {
      const back = here.find(({ agent }) => agent === member.agent)
      const absence = { kind: 'left', reason: 'has left' } as const
      this.members.push(back ? Object.assign(back, member) : { ...member, absence })
    }
    for (const member of here) this.admit(member, ({ absence }) => absence !== undefined)
  }

  refuse(agent: AgentId, reason: string): void {
    this.rejected += 1
    this.refusals.set(agent, reason)
  }
}

/** Answers an update with what has become of it. */
export function updateAnswer(action: string, detail = ''): unknown {
  return reply('coordination', { action, body: utf8Encode(detail) })
}
