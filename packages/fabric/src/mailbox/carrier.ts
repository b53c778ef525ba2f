// Sends mail: to each recipient the most urgent first, over the best open path. Mail that did not
// arrive is sent again after a while, and mail whose arrival is uncertain is sent again over a
// better path.

import {
  atEndOfTurn,
  backoffMs,
  type Clock,
  describeError,
  type Logger,
  type Random,
} from '@myelin/base'
import { type AgentId, sealedMailBytesMax } from '@myelin/identity'
import { mailReceiptsTypeName } from '@myelin/wire'
import { FabricError } from '../errors.ts'
import { type Flight, roomOf, withoutFlying } from './flights.ts'
import * as limits from './limits.ts'
import { batchHeadBytes, mailBytesOf } from './mail-codec.ts'
import { expectReceipts } from './overdue-mail.ts'
import type { PathChoice } from './path-choice.ts'
import {
  isUrgentPriority,
  type Mail,
  type MailBatch,
  type MailPath,
  type MailStore,
} from './ports.ts'
import type { ReceiptIntake } from './receipt-intake.ts'
import { entryOf, type ReceiptSigner, signReceipts } from './receipts.ts'
import { forgetMail, type Lane, Mark, type Recipient } from './recipient.ts'
import { hides } from './wishes.ts'

/** Returns why a recipient may not get mail of a type at present; undefined if it may. */
export type MailRefusal = (to: AgentId, type: string) => Error | undefined

export interface CarrierParts {
  readonly signer: ReceiptSigner
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly store: MailStore
  readonly paths: PathChoice
  readonly intake: ReceiptIntake
  readonly refusalOf?: MailRefusal | undefined
  /** Aborted when nothing may leave any more. */
  readonly closing: AbortSignal
  giveUp(lane: Lane, sequence: number, error: Error): void
}

interface NextMails {
  readonly lane: Lane
  readonly mails: readonly Mail[]
  readonly path: MailPath
  /** True if the sender asked for this path. */
  readonly isWished: boolean
}

export class MailCarrier {
  readonly #parts: CarrierParts

  constructor(parts: CarrierParts) {
    this.#parts = parts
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
      const next = this.#nextMails(recipient, room === 'urgent')
      if (next === undefined) break
      if (next === 'no path') {
        this.#pause(recipient, 'no path reaches the agent')
        break
      }
      const { lane, path, isWished } = next
      // A requested path does not tell which one is best. If it counted, two alternating paths
      // would repeat all mail forever.
      if (!isWished && this.#changesPath(recipient)) continue
      const { mails, cursor } = withoutFlying(recipient.flights, next)
      lane.cursor = cursor
      if (mails.length === 0) continue
      lane.left = Math.max(lane.left, lane.cursor - 1)
      const bytes = mails.reduce((sum, { payload }) => sum + payload.length, 0)
      const flight = { path, mails, bytes, isPipelined: room === 'pipelined' }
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

  /**
   * Returns the most urgent mails that no path has yet and one can take, as many as share a path.
   */
  #nextMails(recipient: Recipient, isUrgent: boolean): NextMails | 'no path' | undefined {
    let next = this.#findMails(recipient, isUrgent)
    while (next === 'given up') next = this.#findMails(recipient, isUrgent)
    return next
  }

  #findMails(
    recipient: Recipient,
    isUrgent: boolean,
  ): NextMails | 'no path' | 'given up' | undefined {
    const { agent, lanes } = recipient
    const { paths } = this.#parts
    let isAny = false
    for (const lane of lanes) {
      // Urgent mail does not wait for the answers to other mail.
      if (isUrgent && !isUrgentPriority(lane.priority)) break
      const mails = this.#liveMails(lane)
      if (mails.length === 0) continue
      isAny = true
      // Mail that waits for one path does not hold up other priorities.
      const wish = lane.wishes.get(mails[0]?.sequence ?? 0)
      // A call to the recipient or its relays would show what the path hides.
      if (!hides(wish)) recipient.needs ??= paths.need(agent)
      const bytes = mails.reduce((sum, { payload }) => sum + payload.length, 0)
      const path = paths.choose(agent, wish, bytes)
      if (path === undefined && wish !== undefined) paths.seek(agent, wish)
      if (typeof path !== 'object') continue
      if (this.#giveUpRefused(lane, mails)) return 'given up'
      const fitting = this.#fitting(recipient, lane, mails, path)
      // The first mail was given up, so there is more to look at.
      if (fitting.length === 0) return 'given up'
      return { lane, mails: fitting, path, isWished: wish !== undefined }
    }
    return isAny ? 'no path' : undefined
  }

  /** The recipient may have lost a right while its mail waited. Returns true if mail was given up. */
  #giveUpRefused(lane: Lane, mails: readonly Mail[]): boolean {
    const { refusalOf, giveUp } = this.#parts
    const refusals = new Map<string, Error | undefined>()
    let isAny = false
    for (const { type, sequence } of mails) {
      if (type === '' || type === mailReceiptsTypeName) continue
      if (!refusals.has(type)) refusals.set(type, refusalOf?.(lane.to, type))
      const refusal = refusals.get(type)
      if (refusal === undefined) continue
      giveUp(lane, sequence, refusal)
      isAny = true
    }
    return isAny
  }

  /**
   * Returns as many mails as the recipient accepts at once. A mail that it can never accept returns
   * to its sender and holds up no other.
   */
  #fitting(
    recipient: Recipient,
    lane: Lane,
    mails: readonly Mail[],
    path: MailPath,
  ): readonly Mail[] {
    recipient.batchBytesMax = path.batchBytesMax?.(recipient.agent) ?? recipient.batchBytesMax
    const { batchBytesMax: bytesMax = Number.POSITIVE_INFINITY } = recipient
    const [first] = mails as [Mail]
    let bytes = batchHeadBytes + mailBytesOf(first)
    const message = isSession(path) ? bytes : sealedMailBytesMax(bytes)
    if (message > bytesMax) {
      this.#parts.giveUp(lane, first.sequence, tooLarge(message, bytesMax))
      return []
    }
    // Sealed mail is longer, and an intermediary hands it over as one message.
    const together = isSession(path)
      ? bytesMax
      : Math.min(bytesMax / 2, limits.mailBatchBytesCautious)
    let length = 1
    for (const mail of mails.slice(1)) {
      bytes += mailBytesOf(mail)
      if (bytes > together) break
      length += 1
    }
    return length === mails.length ? mails : mails.slice(0, length)
  }

  #liveMails(lane: Lane): readonly Mail[] {
    const bounds = { messagesMax: limits.mailBatchMessagesMax, bytesMax: limits.mailBatchBytesMax }
    while (lane.cursor < lane.next) {
      const mails = this.#parts.store.outgoing(lane, lane.cursor, bounds)
      if (mails.length === 0) break
      const live = this.#withoutExpired(lane, mails)
      if (live.length > 0) return live
    }
    return []
  }

  #withoutExpired(lane: Lane, mails: readonly Mail[]): readonly Mail[] {
    const nowMs = this.#parts.clock.wallMs()
    const wish = lane.wishes.get(mails[0]?.sequence ?? 0)
    let length = 0
    for (const mail of mails) {
      if (mail.type !== '' && mail.expiresMs <= nowMs) {
        this.#parts.giveUp(lane, mail.sequence, expired(lane))
        // Any remaining mail is read again.
        return mails.slice(0, length)
      }
      if (lane.wishes.size > 0 && lane.wishes.get(mail.sequence) !== wish) break
      length += 1
    }
    return length === mails.length ? mails : mails.slice(0, length)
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
      if (recipient.syncing !== undefined) await recipient.syncing
      await this.#left(lane, batch)
      if (receipts === undefined || this.#takeAnswer(receipts)) recipient.failures = 0
      else this.#pause(recipient, 'the recipient has no room')
      if (!isSession(path)) {
        this.#forgetReceipts(recipient, lane, mails)
        this.#expectReceipts(recipient, flight)
      }
    } catch (error) {
      lane.cursor = Math.min(lane.cursor, first.sequence)
      this.#pause(recipient, describeError(error))
    } finally {
      recipient.flights.splice(recipient.flights.indexOf(flight), 1)
    }
    this.pump(recipient)
  }

  /** Returns false if some mails have to be sent again later. */
  #takeAnswer(receipts: Uint8Array): boolean {
    const taken = this.#parts.intake.take(receipts, true)
    if (typeof taken === 'string') throw new Error(taken)
    return taken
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

/** Whether a path leads to the recipient itself, which answers each batch. */
function isSession({ name }: MailPath): boolean {
  return name === 'direct' || name === 'circuit'
}

export function expired({ isCrowded }: Lane): FabricError {
  const why = isCrowded ? 'because the recipient has no room' : 'before it got this far'
  const message = `the mail expired ${why}; raise ttlMs, or check that the peer can be reached`
  return new FabricError('FABRIC_DELIVERY_TIMEOUT', message, { kind: 'recoverable' })
}

function tooLarge(bytes: number, bytesMax: number): FabricError {
  const fact = `the mail has ${bytes} bytes when encoded, and the recipient accepts at most ${bytesMax}`
  const message = `${fact}; send it as a stream, or raise limits.messageBytesMax at the recipient`
  return new FabricError('FABRIC_MAIL_FAILED', message, { kind: 'usage' })
}

function unreachable(reason: string): FabricError {
  const message = `sending the mail failed more often than "retries" allows: ${reason}`
  return new FabricError('FABRIC_UNREACHABLE', message, { kind: 'recoverable' })
}
