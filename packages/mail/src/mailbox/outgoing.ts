// The sending side of a mailbox. It numbers mails, keeps them until their recipient has them, and
// gives them to a path that reaches it. Unconfirmed mail is sent again; the recipient recognises
// repeated numbers.

import {
  atEndOfTurn,
  type Clock,
  type Logger,
  type Random,
  type Timer,
  withDeadline,
} from '@myelin/base'
import { checkOptions, FabricError } from '@myelin/connections'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import { mailReceiptsTypeName } from '@myelin/wire'
import { expired, isSession, type MailRefusal } from './batch-choice.ts'
import { MailCancellation } from './cancellation.ts'
import { MailCarrier } from './carrier.ts'
import type { DeadLetters } from './dead-letters.ts'
import { isOfOtherContent, keyReused } from './key-reuse.ts'
import * as limits from './limits.ts'
import { mailIdBytes } from './mail-codec.ts'
import { type MailOptions, mailRules, requireOptions } from './mail-options.ts'
import type { MailTraces } from './mail-traces.ts'
import type { PathChoice, PathRequest } from './path-choice.ts'
import type { DeadLetter, Mail, MailStore, WantedReceipt } from './ports.ts'
import { type Receipt, reaches } from './receipt.ts'
import { failure, ReceiptIntake } from './receipt-intake.ts'
import type { ReceiptFault, ReceiptSigner } from './receipts.ts'
import {
  type Lane,
  laneOf,
  type Recipient,
  releaseRecipient,
  type Waiter,
  waitingMails,
} from './recipient.ts'
import { RecipientTable } from './recipient-table.ts'
import { fingerprintOf, SentKeys, type SentMail } from './sent-keys.ts'
import { unused } from './tally.ts'
import { Withdrawal } from './withdrawal.ts'

/** Mails that expire shortly after each other are handled together. */
const watchMsMin = 100

export interface OutgoingParts {
  readonly signer: ReceiptSigner
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly store: MailStore
  readonly paths: PathChoice
  readonly dead: DeadLetters
  readonly traces: MailTraces
  readonly refusalOf?: MailRefusal | undefined
  readonly isRemoved?: ((agent: AgentId) => boolean) | undefined
  readonly options: OutgoingOptions
}

export interface OutgoingOptions {
  /** How many unconfirmed mails there may be for one agent, and how many bytes they may have. */
  readonly outboxMessagesMax?: number
  readonly outboxBytesMax?: number
  /** The time to live of mail that names none, in ms. With 0, the default, it does not expire. */
  readonly ttlMs?: number
}

interface Draft {
  readonly type: string
  readonly payload: Uint8Array
  readonly options: MailOptions
  /** True for a dead letter that is sent again. */
  readonly isRevived?: boolean
  /** The dead letter whose idempotency key the mail takes over. */
  readonly keyed?: Pick<Mail, 'id' | 'receipt'> | undefined
  /** Called with the mail when it has its number, unless its idempotency key is known. */
  readonly posted?: ((mail: Mail) => void) | undefined
}

export class OutgoingMail {
  readonly #parts: OutgoingParts
  readonly #options: Required<OutgoingOptions>
  readonly #recipients: RecipientTable
  readonly #keys: SentKeys
  readonly #intake: ReceiptIntake
  readonly #carrier: MailCarrier
  readonly #withdrawal: Withdrawal
  readonly #waits: ReceiptWaits
  readonly #closing = new AbortController()
  /** Random bytes for ids, generated for many mails at once. */
  #ids = new Uint8Array(0)
  #idsUsed = 0

  constructor(parts: OutgoingParts) {
    this.#parts = parts
    const { store, clock, signer, dead } = parts
    this.#options = {
      outboxMessagesMax: limits.mailOutboxMessagesMax,
      outboxBytesMax: limits.mailOutboxBytesMax,
      ttlMs: 0,
      ...parts.options,
    }
    this.#keys = new SentKeys(store, clock)
    this.#intake = new ReceiptIntake({
      self: signer.agent,
      store,
      dead,
      keys: this.#keys,
      clock,
      // The receipt for a mail with a key may come long after the mail was confirmed.
      recipient: (agent) => (this.hasWrittenTo(agent) ? this.#recipients.take(agent) : undefined),
    })
    this.#recipients = new RecipientTable(store)
    this.#withdrawal = new Withdrawal({
      store,
      clock,
      dead,
      keys: this.#keys,
      intake: this.#intake,
      recipients: this.#recipients,
    })
    const giveUp = this.#withdrawal.giveUp.bind(this.#withdrawal)
    this.#carrier = new MailCarrier({
      ...parts,
      intake: this.#intake,
      closing: this.#closing.signal,
      giveUp,
    })
    this.#waits = new ReceiptWaits({
      clock,
      carrier: this.#carrier,
      recipients: this.#recipients,
      ttlMs: this.#options.ttlMs || undefined,
      giveUp,
    })
    store.watchSendable?.((to) => this.#carrier.pumpEarly(this.#recipients.get(to)))
  }

  /** The oldest unconfirmed mail for an agent, and the path that it has to take. */
  oldestFor(
    agent: AgentId,
  ): { readonly createdMs: number; readonly wish: PathRequest } | undefined {
    const { store } = this.#parts
    const firsts = (this.#recipients.get(agent)?.lanes ?? []).flatMap((lane) =>
      store
        .outgoing(lane, store.outboxFloor(lane), { messagesMax: 1, bytesMax: 1 })
        .map(({ createdMs, sequence }) => ({
          createdMs,
          wish: lane.wishes.get(sequence) ?? 'auto',
        })),
    )
    return firsts.sort((a, b) => a.createdMs - b.createdMs)[0]
  }

  /** Undefined if no mail was sent to the agent lately. */
  recipient(agent: AgentId): Recipient | undefined {
    return this.#recipients.get(agent)
  }

  /** The agents to which mail was sent lately, and how much they have not confirmed. */
  get recipients(): readonly Pick<Recipient, 'agent' | 'messages' | 'bytes' | 'lanes'>[] {
    return [...this.#recipients.values()]
  }

  /**
   * Resolves when the mail has come as far as requested. With `none`, that is when it is on disk.
   */
  send(
    to: AgentId,
    type: string,
    payload: Uint8Array,
    options: MailOptions,
    posted?: (mail: Mail) => void,
  ): Promise<Receipt | undefined> {
    // There is no `async` here, so the only promise of a mail is that of its receipt.
    try {
      return this.#send(to, { type, payload, options, posted })
    } catch (error) {
      return Promise.reject(error)
    }
  }

  #send(to: AgentId, draft: Draft): Promise<Receipt | undefined> {
    const { options } = draft
    checkOptions('mail.send', options, mailRules)
    const { receipt = 'stored', priority = 'normal', idempotencyKey: key, signal } = options
    this.#closing.signal.throwIfAborted()
    signal?.throwIfAborted()
    this.#requireRecipient(to)
    const recipient = this.#recipients.take(to)
    const known = key === undefined ? undefined : this.#keys.get(to, keyedId(to, key))
    if (key !== undefined && known !== undefined && isForOtherContent(known, draft))
      throw keyReused(keyedId(to, key))
    if (known?.receipt?.level === 'failed') throw failure(known.receipt.reason)
    if (known?.receipt !== undefined && reaches(known.receipt.level, receipt))
      return Promise.resolve(known.receipt)
    const level = known === undefined ? receipt : this.#keys.levelToAwait(to, known, receipt)
    const lane = laneOf(recipient, known?.priority ?? priority)
    const sequence = known?.sequence ?? this.#post(recipient, lane, draft)
    if (known !== undefined) this.#pumpWhenDurable(recipient)
    const { durable } = recipient
    if (level === 'none') return durable as Promise<undefined>
    if (known === undefined || level === known.level)
      return this.#waits.wait(lane, sequence, level, options)
    // The first call may have succeeded, so this one must not withdraw its mail.
    const { clock } = this.#parts
    const waiting = this.#waits.wait(lane, sequence, level, {
      ttlMs: known.expiresMs - clock.wallMs(),
    })
    return withDeadline(waiting, { clock, signal, what: 'the receipt' })
  }

  /**
   * Posts a dead letter again, under its idempotency key, so that a repeated call is still the same
   * mail. If that is refused, it throws before it returns.
   */
  revive({ peer, mail }: DeadLetter, path: PathRequest | undefined): Promise<unknown> {
    const { type, payload, priority } = mail
    const use = mail.isKeyed ? this.#keys.useOf(peer, mail) : undefined
    if (use === 'sent again') return this.#parts.store.settled()
    const keyed = use === 'free' ? mail : undefined
    const options = { receipt: 'none', priority, path } as const
    return this.#send(peer, { type, payload, options, isRevived: true, keyed })
  }

  /** Sends a mail that the store has not written. It has to be written unless a session takes it. */
  #pumpUnwritten(recipient: Recipient, mail: Mail): void {
    if (recipient.durable !== undefined) return
    this.#carrier.pump(recipient)
    if (recipient.flights.some(({ path, mails }) => isSession(path) && mails.includes(mail))) return
    this.#pumpWhenDurable(recipient)
    recipient.syncing = recipient.durable
  }

  /** Sends all mails that become durable together. `recipient.durable` resolves then. */
  #pumpWhenDurable(recipient: Recipient): void {
    const durable = this.#parts.store.settled()
    if (recipient.durable === durable) return
    recipient.durable = durable
    durable.then(
      () => {
        if (recipient.durable === durable) recipient.durable = undefined
        if (recipient.syncing === durable) recipient.syncing = undefined
        this.#carrier.pump(recipient)
      },
      // If the store fails, no more receipts arrive for the mail that it had.
      (error) => this.#intake.settleAll(recipient, error),
    )
  }

  hasWrittenTo(agent: AgentId): boolean {
    // A closed store cannot be asked.
    if (this.#closing.signal.aborted) return this.#recipients.get(agent) !== undefined
    return this.#recipients.has(agent)
  }

  /** Sends receipts back, without waiting for an answer. */
  postReceipts(
    to: AgentId,
    { type, path }: { readonly type: string; readonly path?: PathRequest | undefined },
    payload: Uint8Array,
  ): void {
    if (this.#parts.isRemoved?.(to) === true) return
    const recipient = this.#recipients.take(to)
    const lane = laneOf(recipient, 'high')
    this.#post(recipient, lane, {
      type,
      payload,
      options: { receipt: 'none', path, ttlMs: limits.receiptTtlMs },
    })
  }

  #post(recipient: Recipient, lane: Lane, draft: Draft): number {
    const { type, payload, options, posted, keyed } = draft
    const { store, clock } = this.#parts
    const { path, retries, idempotencyKey: key } = options
    const ttlMs = options.ttlMs ?? (this.#options.ttlMs || undefined)
    requireOptions(ttlMs, retries, payload)
    const { agent: to } = recipient
    if (path !== undefined && path !== 'auto')
      this.#parts.paths.requireFit(to, path, payload.length)
    this.#requireRoom(to, draft)
    const createdMs = clock.wallMs()
    const sequence = lane.next
    const mail: Mail = {
      id: keyed?.id ?? (key === undefined ? this.#newId() : keyedId(to, key)),
      type,
      priority: lane.priority,
      sequence,
      createdMs,
      expiresMs: ttlMs === undefined ? limits.mailNeverMs : createdMs + ttlMs,
      receipt: keyed?.receipt ?? options.receipt ?? 'stored',
      isKeyed: key !== undefined || keyed !== undefined,
      // The mail may be kept after `send` has settled. `slice` would not copy a Buffer.
      payload: new Uint8Array(payload),
    }
    if (path !== undefined && path !== 'auto') lane.wishes.set(sequence, path)
    // A caller that waits for the recipient is promised nothing before its receipt.
    const isLazy =
      !mail.isKeyed &&
      !posted &&
      !recipient.durable &&
      mail.receipt !== 'none' &&
      mail.receipt !== 'sent' &&
      store.postLazily?.(to, mail)
    if (!isLazy) store.post(to, mail)
    lane.next += 1
    recipient.messages += 1
    recipient.bytes += payload.length
    if (mail.isKeyed) this.#keys.sent(to, mail)
    if (retries !== undefined) lane.retries.set(sequence, retries)
    if (options.trace !== undefined) this.#parts.traces.keep(mail, options.trace)
    posted?.(mail)
    if (isLazy) atEndOfTurn(clock, () => this.#pumpUnwritten(recipient, mail))
    else this.#pumpWhenDurable(recipient)
    return sequence
  }

  #newId(): Uint8Array {
    if (this.#idsUsed === this.#ids.length) {
      this.#ids = this.#parts.random.fill(new Uint8Array(idsDrawn * mailIdBytes))
      this.#idsUsed = 0
    }
    const id = this.#ids.subarray(this.#idsUsed, this.#idsUsed + mailIdBytes)
    this.#idsUsed += mailIdBytes
    return id
  }

  #requireRecipient(to: AgentId): void {
    if (this.#parts.isRemoved?.(to) !== true) return
    const message = `${to} was removed, and gets no mail; to let it in again, run: myelin trust add ${to}`
    throw new FabricError('FABRIC_FORBIDDEN', message)
  }

  /**
   * Receipts replace the notes that they are made of, so they need no further room in the store.
   * Dead letters take room from new mail, but not from receipts or from each other.
   */
  #requireRoom(to: AgentId, { type, payload, isRevived }: Draft): void {
    const isReceipts = type === mailReceiptsTypeName
    const shortage = !isReceipts && this.#parts.store.shortageOf?.(payload.length)
    if (shortage) throw shortage
    const recipient = this.#recipients.take(to)
    const dead = isRevived || isReceipts ? unused : this.#parts.dead.use.out.of(to)
    const messages = waitingMails(recipient) + dead.messages
    const bytes = recipient.bytes + dead.bytes
    const { outboxMessagesMax, outboxBytesMax } = this.#options
    if (messages < outboxMessagesMax && bytes + payload.length <= outboxBytesMax) return
    const fix =
      dead.messages === 0
        ? 'await earlier ones'
        : `retry or delete the ${dead.messages} dead letters among them (myelin dead-letters)`
    const message = `${messages} mails with ${bytes} bytes wait for the peer; ${fix}, or raise mailbox.outboxMessagesMax or mailbox.outboxBytesMax`
    throw new FabricError('FABRIC_OUTBOX_FULL', message, { kind: 'recoverable' })
  }

  /**
   * Called when a path to the agent has opened or closed: mail that waited for a path is tried
   * again.
   */
  pathsChanged(agent: AgentId, hasLost?: boolean): void {
    const recipient = this.#recipients.get(agent)
    if (recipient !== undefined) this.#carrier.pathsChanged(recipient, hasLost)
  }

  /** Ends all mail for an agent, and returns how many dead letters that makes. */
  giveUpAll(agent: AgentId, error: Error): number {
    const recipient = this.#recipients.get(agent)
    return recipient === undefined ? 0 : this.#withdrawal.giveUpAll(recipient, error)
  }

  /** Takes signed receipts that arrived as mail. */
  takeReceipts(bytes: Uint8Array): ReceiptFault | undefined {
    const taken = this.#intake.take(bytes)
    return typeof taken === 'string' ? taken : undefined
  }

  close(reason: Error): void {
    this.#closing.abort(reason)
    this.#waits.close()
    for (const recipient of this.#recipients.values()) {
      releaseRecipient(recipient)
      this.#intake.settleAll(recipient, reason)
    }
  }
}

const idsDrawn = 256

function isForOtherContent({ fingerprint, receipt }: SentMail, draft: Draft): boolean {
  if (receipt !== undefined && isOfOtherContent(receipt)) return true
  return fingerprint !== undefined && fingerprint !== fingerprintOf(draft)
}

/** The id is the same in every process, and reveals nothing without the key. */
function keyedId(to: AgentId, key: string): Uint8Array {
  return sha256(new TextEncoder().encode(`myelin mail ${to} ${key}`)).slice(0, mailIdBytes)
}

interface WaitParts {
  readonly clock: Clock
  readonly carrier: Pick<MailCarrier, 'attempt'>
  readonly recipients: Pick<RecipientTable, 'values'>
  /** For mail whose sender names none. */
  readonly ttlMs: number | undefined
  giveUp(lane: Lane, sequence: number, error: Error): void
}

/**
 * Callers that wait for the receipt of a mail. The mail is given up when their signal aborts or its
 * time to live ends. `ReceiptIntake` settles their promises.
 */
class ReceiptWaits {
  readonly #parts: WaitParts
  #watch: { readonly untilMs: number; readonly timer: Timer } | undefined

  constructor(parts: WaitParts) {
    this.#parts = parts
  }

  wait(
    lane: Lane,
    sequence: number,
    level: WantedReceipt,
    { signal, ttlMs }: MailOptions,
  ): Promise<Receipt> {
    const untilMs = this.#parts.clock.monotonicMs() + (ttlMs ?? this.#parts.ttlMs ?? Infinity)
    if (untilMs < Infinity) this.#watchTime(untilMs)
    const release = signal && this.#giveUpOn(signal, lane, sequence)
    return new Promise((resolve, reject) => {
      const waiter: Waiter = { level, untilMs, resolve, reject, release }
      const waiters = lane.waiters.get(sequence)
      if (waiters === undefined) lane.waiters.set(sequence, [waiter])
      else waiters.push(waiter)
    })
  }

  close(): void {
    this.#watch?.timer.cancel()
  }

  /** Returns a function that ends the observation of the signal. */
  #giveUpOn(signal: AbortSignal, lane: Lane, sequence: number): () => void {
    const onAbort = () =>
      this.#parts.carrier.attempt(() =>
        this.#parts.giveUp(lane, sequence, new MailCancellation(signal.reason)),
      )
    signal.addEventListener('abort', onAbort, { once: true })
    return () => signal.removeEventListener('abort', onAbort)
  }

  /** There is one timer for all waiting callers, because most get their receipt long before. */
  #watchTime(untilMs: number): void {
    const { clock } = this.#parts
    if (this.#watch !== undefined && this.#watch.untilMs <= untilMs) return
    this.#watch?.timer.cancel()
    const delayMs = Math.max(watchMsMin, untilMs - clock.monotonicMs())
    const timer = clock.setTimer(delayMs, () => {
      this.#watch = undefined
      this.#parts.carrier.attempt(() => this.#expireWaiters(clock.monotonicMs()))
    })
    this.#watch = { untilMs, timer }
  }

  #expireWaiters(nowMs: number): void {
    let nextMs = Number.POSITIVE_INFINITY
    for (const { lanes } of this.#parts.recipients.values())
      for (const lane of lanes)
        for (const [sequence, waiters] of lane.waiters)
          for (const waiter of waiters)
            if (waiter.untilMs <= nowMs) this.#parts.giveUp(lane, sequence, expired(lane))
            else nextMs = Math.min(nextMs, waiter.untilMs)
    if (nextMs < Number.POSITIVE_INFINITY) this.#watchTime(nextMs)
  }
}
