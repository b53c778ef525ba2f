// The recipients that an outbox holds in memory. One that has confirmed all its mail is forgotten
// when others come, and its numbers are read from the store if it gets mail again.

import { FabricError } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import { mailRecipientsIdle, mailRecipientsMax } from './limits.ts'
import { storedRequests } from './path-requests.ts'
import { type MailStore, mailPriorities } from './ports.ts'
import { adoptLane, laneOf, type Recipient, recipientOf, releaseRecipient } from './recipient.ts'

export class RecipientTable {
  readonly #store: MailStore
  readonly #recipients = new Map<AgentId, Recipient>()
  /** The size at which idle recipients are looked for. */
  #sweepSize = mailRecipientsIdle

  constructor(store: MailStore) {
    this.#store = store
    for (const lane of store.outboxLanes())
      if (lane.messages > 0) adoptLane(this.take(lane.to), lane)
    for (const { to, priority, sequence, path } of storedRequests(store))
      laneOf(this.take(to), priority).wishes.set(sequence, path)
  }

  values(): Iterable<Recipient> {
    return this.#recipients.values()
  }

  /** Undefined only if no mail and no caller waits for the agent. */
  get(agent: AgentId): Recipient | undefined {
    return this.#recipients.get(agent)
  }

  /** Whether there is or was mail for the agent. */
  has(to: AgentId): boolean {
    return (
      this.#recipients.has(to) ||
      mailPriorities.some((priority) => this.#store.outboxFloor({ to, priority }) > 1)
    )
  }

  /** Throws `FABRIC_OUTBOX_FULL` if too many other agents have unconfirmed mail. */
  take(agent: AgentId): Recipient {
    const known = this.#recipients.get(agent)
    if (known !== undefined) return known
    if (this.#recipients.size >= this.#sweepSize) this.#sweep()
    if (this.#recipients.size >= mailRecipientsMax) {
      const message = `the outbox has mail for ${mailRecipientsMax} agents already, which is the maximum`
      throw new FabricError('FABRIC_OUTBOX_FULL', message, { kind: 'usage' })
    }
    const recipient = recipientOf(agent, this.#store)
    this.#recipients.set(agent, recipient)
    return recipient
  }

  #sweep(): void {
    for (const recipient of this.#recipients.values()) {
      const isIdle =
        recipient.messages <= 0 &&
        recipient.flights.length === 0 &&
        recipient.durable === undefined &&
        recipient.lanes.every(
          (lane) => lane.waiters.size === 0 && this.#store.outboxFloor(lane) === lane.next,
        )
      if (!isIdle) continue
      releaseRecipient(recipient)
      this.#recipients.delete(recipient.agent)
    }
    this.#sweepSize = Math.min(mailRecipientsMax, 2 * this.#recipients.size + mailRecipientsIdle)
  }
}
