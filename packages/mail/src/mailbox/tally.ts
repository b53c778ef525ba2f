// Counts mails and their bytes, in total and for each peer.

import type { AgentId } from '@myelin/identity'

export interface Use {
  messages: number
  bytes: number
}

export const unused: Readonly<Use> = { messages: 0, bytes: 0 }

export class Tally {
  readonly total: Use = { ...unused }
  readonly uses = new Map<AgentId, Use>()

  of(from: AgentId): Readonly<Use> {
    return this.uses.get(from) ?? unused
  }

  ofOthers(from: AgentId, unit: keyof Use): number {
    return this.total[unit] - this.of(from)[unit]
  }

  count(from: AgentId, messages: number, bytes: number): void {
    let use = this.uses.get(from)
    if (use === undefined) {
      use = { ...unused }
      this.uses.set(from, use)
    }
    for (const counted of [this.total, use]) {
      counted.messages += messages
      counted.bytes += bytes
    }
    if (use.messages === 0) this.uses.delete(from)
  }
}
