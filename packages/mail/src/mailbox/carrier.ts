// Sends mail: to each recipient the most urgent first, over the best open path. Mail that did not
// arrive is sent again after a while, and mail whose arrival is uncertain is sent again over a
// better path.

import { atEndOfTurn, backoffMs, describeError, type Logger, type Random } from '@myelin/base'
import { FabricError } from '@myelin/connections'
import { mailReceiptsTypeName } from '@myelin/wire'
import { BatchChoice, type BatchChoiceParts, isSession } from './batch-choice.ts'
import { type Flight, roomOf, withoutFlying } from './flights.ts'
import * as limits from './limits.ts'
import { expectReceipts } from './overdue-mail.ts'
import { isTooLargeForPath, OversizeMails } from './path-faults.ts'
import type { Mail, MailBatch } from './ports.ts'
import type { ReceiptIntake } from './receipt-intake.ts'
import { entryOf, type ReceiptSigner, signReceipts } from './receipts.ts'
import { forgetMail, type Lane, Mark, type Recipient } from './recipient.ts'

export interface CarrierParts extends BatchChoiceParts {
  readonly signer: ReceiptSigner
  readonly random: Random
  readonly logger: Logger
  readonly intake: ReceiptIntake
  /** Aborted when nothing may leave any more. */
  readonly closing: AbortSignal
}

export class MailCarrier {
  readonly #parts: CarrierParts
  readonly #choice: BatchChoice

  constructor(parts: CarrierParts) {
    this.#parts = parts
    this.#choice = new BatchChoice(parts)
  }

  /**
   * Called when a path to the agent has opened or closed: mail that waited for a path is tried
   * again.
   */
  pathsChanged(recipient: Recipient, hasLost?: boolean): void {
    recipient.pause?.cancel()
    recipient.pause = undefined
    if (hasLost) for (const flight of recipient.flights) flight.mayBeLost = true
    if (hasLost) this.attempt(() => this.#rewind(recipient))
    this.attempt(() => this.#changesPath(recipient))
    this.pump(recipient)
  }

  /** Gives the paths what they can take now. */
  pump(recipient: Recipient): void {
    this.attempt(() => this.#pump(recipient))
  }

  /** Sends a mail that the store is still syncing, so that both ends sync at the same time. */
  pumpEarly(recipient: Recipient | undefined): void {
    if (recipient === undefined) return
    recipient.syncing = recipient.durable
    this.pump(recipient)
  }

  #pump(recipient: Recipient): void {
    const { logger } = this.#parts
    const { agent } = recipient
    for (let room = roomOf(recipient); room !== 'none'; room = roomOf(recipient)) {
      if (this.#parts.closing.aborted || recipient.pause !== undefined) break
      // Only one batch leaves during a sync, so that no mail arrives after the loss of an earlier one.
      const { syncing } = recipient
      if (syncing !== undefined && recipient.flights.some((one) => one.syncing === syncing)) break
      const next = this.#choice.next(recipient, room === 'urgent')
      if (next === undefined) break
      if (next === 'no path') {
        this.#pause(recipient, 'no path reaches the agent')
        break
      }
      const { lane, path, isRequested } = next
      // A requested path does not tell which one is best. If it counted, two alternating paths
      // would repeat all mail forever.
      if (!isRequested && this.#changesPath(recipient)) continue
      const { mails, cursor } = withoutFlying(recipient.flights, next)
      lane.cursor = cursor
      if (mails.length === 0) continue
      lane.left = Math.max(lane.left, lane.cursor - 1)
      const bytes = mails.reduce((sum, { payload }) => sum + payload.length, 0)
      const flight = { path, mails, bytes, syncing, isPipelined: room === 'pipelined' }
      recipient.flights.push(flight)
      this.#carry(recipient, lane, flight).catch((error) => {
        // The store has failed and has reported it to all callers.
        logger.log('warn', 'mail-not-carried', { to: agent, reason: describeError(error) })
      })
    }
    this.#rest(recipient)
  }

  /**
   * An intermediary may have the mail while its recipient has not, so a better path sends it again.
   * The size of the mail does not count here, or small and large mail would repeat each other forever.
   */
  #changesPath(recipient: Recipient): boolean {
    const { paths } = this.#parts
    const { agent, path } = recipient
    const best = paths.choose(agent)
    if (typeof best !== 'object') return false
    recipient.path = best.name
    return path !== undefined && paths.isBetter(agent, best.name, path) && this.#rewind(recipient)
  }

  /** Lets all unconfirmed mail leave again. Returns false if there is none. */
  #rewind({ lanes }: Recipient): boolean {
    let isAny = false
    for (const lane of lanes) {
      const floor = this.#parts.store.outboxFloor(lane)
      if (floor < lane.cursor) isAny = true
      lane.cursor = Math.min(lane.cursor, floor)
    }
    return isAny
  }

  async #carry(recipient: Recipient, lane: Lane, flight: Flight): Promise<void> {
    const { mails, path } = flight
    const { agent: to, lanes } = recipient
    const { signer, store } = this.#parts
    const first = mails[0] as Mail
    const marks = mails.map((mail) => {
      const mark = new Mark(mail)
      lane.marks.set(mail.sequence, mark)
      return mark
    })
    const floors = lanes.map((other) => store.outboxFloor(other))
    const batch = { from: signer.agent, to, epoch: store.epoch, floors, mails }
    try {
      const carrying = path.carry(batch, this.#parts.closing)
      // The mails are hashed when they have left, while the recipient works.
      atEndOfTurn(this.#parts.clock, () => {
        for (const mark of marks) mark.digest()
      })
      const receipts = await carrying
      recipient.faults?.delete(path)
      if (recipient.syncing !== undefined) await recipient.syncing
      await this.#left(lane, batch)
      if (receipts === undefined || this.#takeAnswer(receipts, lane, mails)) recipient.failures = 0
      else this.#pause(recipient, 'the recipient has no room')
      if (!isSession(path)) {
        this.#forgetReceipts(recipient, lane, mails)
        this.#expectReceipts(recipient, flight)
      }
    } catch (error) {
      lane.cursor = Math.min(lane.cursor, first.sequence)
      if (!this.#takeOversize(lane, flight, error)) {
        recipient.faults ??= new Map()
        recipient.faults.set(path, `the last attempt has failed: ${describeError(error)}`)
        this.#pause(recipient, describeError(error))
      }
    } finally {
      recipient.flights.splice(recipient.flights.indexOf(flight), 1)
    }
    this.pump(recipient)
  }

  /**
   * A mail that is too large for a path takes another one, and is given up if there is none. Returns
   * false for any other failure.
   */
  #takeOversize(lane: Lane, { mails, path }: Flight, error: unknown): boolean {
    const { clock, paths, giveUp } = this.#parts
    const { sequence, type } = mails.at(-1) as Mail
    if (!isTooLargeForPath(error) || (mails.length === 1 && type === '')) return false
    lane.oversize ??= new OversizeMails(clock)
    lane.oversize.aloneUpTo = Math.max(lane.oversize.aloneUpTo, sequence)
    // Another path may have delivered it meanwhile.
    if (mails.length > 1 || lane.marks.get(sequence)?.isConfirmed !== false) return true
    const faults = lane.oversize.add(sequence, path, error.message)
    if (!paths.hasOther(lane.to, lane.wishes.get(sequence), faults)) giveUp(lane, sequence, error)
    return true
  }

  /** Returns false if some mails have to be sent again later. */
  #takeAnswer(receipts: Uint8Array, lane: Lane, mails: readonly Mail[]): boolean {
    const taken = this.#parts.intake.take(receipts, true)
    // The recipient's receipts can overtake the answer of a relay, which then confirms nothing new.
    if (typeof taken === 'string' && mails.some(({ sequence }) => lane.marks.has(sequence)))
      throw new Error(taken)
    return taken !== false
  }

  /**
   * Called when a path has taken the mails. Senders that asked for `sent` get a receipt that this
   * agent signs itself.
   */
  async #left(lane: Lane, { from, to, mails }: MailBatch): Promise<void> {
    const isWanted = ({ sequence }: Mail) =>
      lane.waiters.get(sequence)?.some(({ level }) => level === 'sent') === true
    const waiting = lane.waiters.size === 0 ? [] : mails.filter(isWanted)
    if (waiting.length === 0) return
    const { signer, clock } = this.#parts
    const entries = waiting.map((mail) => entryOf(mail, 'sent'))
    this.#parts.intake.take(await signReceipts(signer, { from, to, atMs: clock.wallMs() }, entries))
  }

  /** Receipts are sent once: if one is lost, the repeated mail causes another. */
  #forgetReceipts(recipient: Recipient, lane: Lane, mails: readonly Mail[]): void {
    // One without a mark was given up on its way.
    const receipts = mails.filter(
      ({ type, sequence }) => type === mailReceiptsTypeName && lane.marks.has(sequence),
    )
    const sequences = receipts.map(({ sequence }) => sequence)
    if (receipts.length > 0) this.#parts.store.confirm(lane, sequences)
    for (const { sequence, payload } of receipts) {
      recipient.messages -= 1
      recipient.bytes -= payload.length
      forgetMail(lane, sequence)
    }
  }

  #expectReceipts(recipient: Recipient, flight: Flight): void {
    recipient.failures = 0
    const resend = (rewind: () => void): void => {
      this.attempt(rewind)
      this.pump(recipient)
    }
    expectReceipts(recipient, flight, { ...this.#parts, resend })
  }

  #pause(recipient: Recipient, reason: string): void {
    if (this.#parts.closing.aborted || recipient.pause !== undefined) return
    const { clock, random, logger } = this.#parts
    const { agent } = recipient
    recipient.failures += 1
    logger.log('debug', 'mail-delayed', { to: agent, failures: recipient.failures, reason })
    for (const lane of recipient.lanes) this.#spendRetries(lane, reason)
    recipient.pause = clock.setTimer(backoffMs(recipient.failures, random), () => {
      recipient.pause = undefined
      this.pump(recipient)
    })
  }

  #spendRetries(lane: Lane, reason: string): void {
    for (const [sequence, left] of lane.retries) {
      if (left > 0) lane.retries.set(sequence, left - 1)
      else this.#parts.giveUp(lane, sequence, unreachable(reason))
    }
  }

  /**
   * If there is nothing to send or to wait for, no connection has to be kept. The next mail often
   * follows a receipt at once, so they are not given up for each one.
   */
  #rest(recipient: Recipient): void {
    const isIdle = () =>
      recipient.messages <= 0 && recipient.lanes.every(({ waiters }) => waiters.size === 0)
    if (recipient.messages <= 0) recipient.faults = undefined
    if (recipient.needs === undefined || !isIdle()) return
    recipient.rest ??= this.#parts.clock.setTimer(limits.mailLingerMs, () => {
      recipient.rest = undefined
      if (!isIdle() || this.#parts.closing.aborted) return
      recipient.needs?.[Symbol.dispose]()
      recipient.needs = undefined
    })
  }

  /** A failing store stops the mailbox, but not the timer or session that caused the work. */
  attempt(work: () => void): void {
    try {
      work()
    } catch (error) {
      this.#parts.logger.log('warn', 'mail-not-kept', { reason: describeError(error) })
    }
  }
}

function unreachable(reason: string): FabricError {
  const message = `sending the mail failed more often than "retries" allows: ${reason}`
  return new FabricError('FABRIC_UNREACHABLE', message, { kind: 'recoverable' })
}
