// Knows whether mail of a bridge may still wait in a peer's inbox, where a direct message of its type
// would overtake it. Mail is handled in order, so the receipt for the last one speaks for all.

import { setTimeout as sleep } from 'node:timers/promises'
import { RecentMap } from '@myelin/base'
import type { Agent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { mailedTopicsMax, receiptMs } from '../limits.ts'
import { codeOf } from '../peer-lanes.ts'

export type MailingAgent = Pick<Agent, 'send' | 'mail'>

interface Topic {
  /** Counts of mails. */
  sent: number
  delivered: number
  /** One receipt at a time is awaited, so memory does not grow with a peer that reads nothing. */
  isAsking: boolean
}

export class UnreadMail {
  readonly #agent: MailingAgent
  readonly #topics = new RecentMap<string, Topic>(mailedTopicsMax)

  constructor(agent: MailingAgent) {
    this.#agent = agent
  }

  has(to: AgentId, type: string): boolean {
    const { sent, delivered } = this.#topic(to, type)
    return delivered < sent
  }

  /** Resolves when the mail is on disk. With `asksReceipt`, it first waits a moment for its delivery. */
  async send(
    to: AgentId,
    { type, value, asksReceipt }: { type: string; value: unknown; asksReceipt: boolean },
  ): Promise<void> {
    const topic = this.#topic(to, type)
    topic.sent += 1
    const { sent } = topic
    const receipt = asksReceipt && !topic.isAsking ? 'delivered' : 'none'
    const sending = this.#agent.send(to, type, value, { receipt })
    if (receipt === 'none') return void (await sending)
    topic.isAsking = true
    const delivery = async () => {
      try {
        await sending
        topic.delivered = sent
      } catch (error) {
        // Like all mail that the peer refuses, it is a dead letter.
        if (codeOf(error) !== 'FABRIC_MAIL_FAILED') throw error
      } finally {
        topic.isAsking = false
      }
    }
    // No mail has this cursor, so `ack` only waits until all changes of the mailbox are on disk.
    const stored = sleep(receiptMs, undefined, { ref: false }).then(() =>
      this.#agent.mail.box.ack(-1),
    )
    await Promise.race([delivery(), stored])
  }

  /** Mail of an earlier run, or of a topic that was forgotten here, may be unread too. */
  #topic(to: AgentId, type: string): Topic {
    return this.#topics.take(`${to} ${type}`, () => {
      const sent = Number(this.#agent.mail.box.hasWrittenTo(to))
      return { sent, delivered: 0, isAsking: false }
    })
  }
}
