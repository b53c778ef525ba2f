// Takes mail out of the outbox before its recipient has it, and keeps it as a dead letter.

import type { Clock } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import type { AgentId } from '@myelin/identity'
import { mailReceiptsTypeName } from '@myelin/wire'
import { MailCancellation } from './cancellation.ts'
import type { DeadLetters } from './dead-letters.ts'
import { hides } from './hidden-paths.ts'
import * as limits from './limits.ts'
import type { PathRequest } from './path-choice.ts'
import type { Mail, MailStore } from './ports.ts'
import type { ReceiptIntake } from './receipt-intake.ts'
import { forgetMail, type Lane, type Recipient } from './recipient.ts'
import type { RecipientTable } from './recipient-table.ts'
import type { SentKeys } from './sent-keys.ts'

interface WithdrawalParts {
  readonly clock: Clock
  readonly store: MailStore
  readonly dead: DeadLetters
  readonly keys: SentKeys
  readonly intake: ReceiptIntake
  readonly recipients: Pick<RecipientTable, 'take'>
}

export class Withdrawal {
  readonly #parts: WithdrawalParts

  constructor(parts: WithdrawalParts) {
    this.#parts = parts
  }

  /**
   * Ends all mail for an agent, and returns how many dead letters that makes. No number has to stay:
   * the floors of the next batch tell the recipient not to wait for them.
   */
  giveUpAll(recipient: Recipient, error: Error): number {
    const { store } = this.#parts
    let buried = 0
    for (const lane of recipient.lanes) {
      for (let from = store.outboxFloor(lane); from < lane.next; ) {
        const mails = store.outgoing(lane, from, limits.mailPage)
        if (mails.length === 0) break
        for (const mail of mails) {
          const path = lane.wishes.get(mail.sequence)
          forgetMail(lane, mail.sequence)
          recipient.messages -= 1
          recipient.bytes -= mail.payload.length
          from = mail.sequence + 1
          if (mail.type === '' || mail.type === mailReceiptsTypeName) continue
          this.#bury(recipient.agent, mail, error, path)
          buried += 1
        }
        store.confirm(
          lane,
          mails.map(({ sequence }) => sequence),
        )
      }
    }
    this.#parts.intake.settleAll(recipient, callersError(error))
    recipient.needs?.[Symbol.dispose]()
    recipient.needs = undefined
    return buried
  }

  #bury(peer: AgentId, mail: Mail, error: Error, path?: PathRequest): void {
    const { message: reason, cause } = error
    const isExplained = error instanceof MailCancellation && Object(cause).message !== reason
    const detail = isExplained ? exceptionFields(cause).reason : undefined
    // If the caller sends the mail again under its key, it is a new mail.
    if (mail.isKeyed) this.#parts.keys.forget(peer, mail.id)
    this.#parts.dead.bury(
      { side: 'out', peer, reason, detail, atMs: this.#parts.clock.wallMs(), mail },
      path,
    )
  }

  /** The number stays, without content, as long as the recipient may wait for it. */
  giveUp(lane: Lane, sequence: number, error: Error): void {
    const { store } = this.#parts
    const mail = this.#kept(lane, sequence)
    this.#parts.intake.settle(lane, sequence, callersError(error))
    if (mail?.type === '') return
    if (mail === undefined && sequence > lane.left) {
      this.#giveUpWhenDurable(lane, sequence, error)
      return
    }
    const path = lane.wishes.get(sequence)
    forgetMail(lane, sequence)
    if (mail === undefined) return
    const { to: peer } = lane
    if (mail.type !== mailReceiptsTypeName) this.#bury(peer, mail, error, path)
    const recipient = this.#parts.recipients.take(peer)
    recipient.bytes -= mail.payload.length
    // If nothing after it has left, the recipient is not waiting for it.
    if (lane.left <= sequence && store.outboxFloor(lane) === sequence) {
      this.#dropEmpty(recipient, lane, sequence)
      return
    }
    store.post(peer, { ...mail, type: '', payload: new Uint8Array(0), receipt: 'none' })
    // Any other path would show who writes to whom.
    if (hides(path)) lane.wishes.set(sequence, path)
    lane.standIns ??= new Set()
    lane.standIns.add(sequence)
    lane.cursor = Math.min(lane.cursor, sequence)
    // The receipt of a batch that is in flight no longer confirms this number.
    for (const flight of recipient.flights)
      if (flight.mails.some((one) => one.sequence === sequence && one.priority === mail.priority))
        flight.mayBeLost = true
  }

  /** The store shows a mail only when it may leave. Then the carrier or this method finds it first. */
  #giveUpWhenDurable(lane: Lane, sequence: number, error: Error): void {
    lane.withdrawn ??= new Map()
    lane.withdrawn.set(sequence, error)
    const giveUp = (): void => {
      if (lane.withdrawn?.has(sequence) !== true) return
      if (this.#kept(lane, sequence) === undefined) forgetMail(lane, sequence)
      else this.giveUp(lane, sequence, error)
    }
    // A store that fails reports it to all callers.
    this.#parts.store
      .settled()
      .then(giveUp)
      .catch(() => {})
  }

  /** Removes a given-up mail with the lowest number, and given-up mails that follow it. */
  #dropEmpty(recipient: Recipient, lane: Lane, sequence: number): void {
    const { store } = this.#parts
    let next: Mail | undefined
    for (let at = sequence; next === undefined || next.type === ''; at += 1) {
      store.confirm(lane, [at])
      forgetMail(lane, at)
      recipient.messages -= 1
      next = this.#kept(lane, at + 1)
      if (next === undefined) return
    }
  }

  #kept(lane: Lane, sequence: number): Mail | undefined {
    const [mail] = this.#parts.store.outgoing(lane, sequence, { messagesMax: 1, bytesMax: 0 })
    return mail?.sequence === sequence ? mail : undefined
  }
}

function callersError(error: Error): Error {
  return error instanceof MailCancellation ? (error.cause as Error) : error
}
