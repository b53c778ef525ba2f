// Applies the rules to authors whose messages arrive through other members. Each author is judged
// as in a session of its own. If this agent has not met the author, it first gets the author's
// record with its mesh pass, and its certificate.

import type { AboutHandler, Deliverable } from '@myelin/fabric'
import { isLapse } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { Delivery } from '@myelin/overlay'
import type { MeshHost } from './mesh-host.ts'
import type { MeshPapers } from './mesh-papers.ts'

/** Refusals that a record or certificate can reverse. */
const isMendable = (reason: string): boolean =>
  reason === 'not_trusted' || reason === 'certificate_missing' || isLapse(reason)

export class AuthorGates {
  readonly #agent: MeshHost
  readonly #papers: Pick<MeshPapers, 'fetch'>

  constructor(agent: MeshHost, papers: Pick<MeshPapers, 'fetch'>) {
    this.#agent = agent
    this.#papers = papers
  }

  /** Passes a message to the program, if its author may send it to this agent. */
  receive(delivery: Delivery, to?: AboutHandler): void {
    const { author } = delivery
    if (this.#give(delivery, to) || !this.#isMendable(author)) return
    const retry = (hasNews: boolean) => hasNews && this.#give(delivery, to)
    // Without papers the author stays refused, which the judge has logged.
    this.#papers
      .fetch(author, delivery.by)
      .then(retry)
      .catch(() => {})
  }

  #give(delivery: Delivery, to: AboutHandler | undefined): boolean {
    const gate = this.#agent.security.access.judge.gateOf(delivery.author)
    if (gate !== undefined)
      this.#agent.fabric.receive(new ForwardedMessage(delivery), delivery.author, gate, to)
    return gate !== undefined
  }

  #isMendable(author: AgentId): boolean {
    const decision = this.#agent.security.access.judge.of(author)
    return !decision.isAdmitted && isMendable(decision.reason)
  }
}

/** A message that came through others. Its author does not wait for an answer. */
class ForwardedMessage implements Deliverable {
  readonly kind = 'message'
  readonly priority = 'normal'
  readonly type: string
  readonly payload: Uint8Array
  readonly timestampMs: number

  constructor({ envelope }: Delivery) {
    this.type = envelope.type
    this.payload = envelope.payload
    this.timestampMs = envelope.timestampMs
  }

  reply(): boolean {
    return false
  }

  fail(): boolean {
    return false
  }

  release(): void {}
}
