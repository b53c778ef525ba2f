// A relay: it keeps encrypted mail for agents that are away, and hands it over when they come. It
// can read the addresses, and check that each parcel is complete and comes from the agent that
// brings it. It can neither read nor forge mail.
//
// Mail that it has confirmed as `stored` is durable. Parcels are handed over by priority and then
// by arrival. Each is deleted when its recipient has it, or after the time that its sender has set.
// A relay that is full also deletes old parcels for agents that it has ceased to serve.

import { type Clock, describeError, hexEncode, type Logger, type Timer } from '@myelin/base'
import { Refusal } from '@myelin/connections'
import { sha256 } from '@myelin/crypto'
import { type AgentId, agentIdOf, inspectSealedMail, type SealedMailHead } from '@myelin/identity'
import type { Priority } from '@myelin/session'
import { decodeEnvelope } from '@myelin/wire'
import { mailTtlMsMax } from '../mailbox/limits.ts'
import { type Mail, type MailStore, mailPriorities } from '../mailbox/ports.ts'
import { type ReceiptSigner, signReceipts } from '../mailbox/receipts.ts'
import { relayHandoverBytesMax, relayHandoverParcelsMax, relayRetryMs } from './limits.ts'
import { type Parcel, parcelIdOf } from './parcel.ts'
import { type RelayLimits, RelayQuota } from './relay-quota.ts'

/** The parts of a relay. */
export interface MailRelayParts {
  readonly signer: ReceiptSigner
  readonly clock: Clock
  readonly logger: Logger
  /** A store for parcels, which this relay does not share. */
  readonly store: MailStore
  readonly limits?: RelayLimits
  /** Whether the relay keeps mail for an agent at all. */
  serves(agent: AgentId): boolean
  isConnected(agent: AgentId): boolean
  /**
   * Resolves when the recipient has the encrypted mail. Rejects with a `Refusal` if the recipient
   * will never accept it; after other errors it is tried again.
   */
  handOver(to: AgentId, sealed: Uint8Array): Promise<void>
}

/** Counters of a relay since its start. */
export interface RelayCounts {
  /** Parcels that the relay has accepted. */
  kept: number
  /** Parcels that came again while the relay still had them. */
  repeated: number
  /** Parcels that the relay has not accepted. */
  refused: number
  /** Parcels that their recipients have accepted. */
  handedOver: number
  /** Parcels that expired before their recipients could be reached. */
  expired: number
  /** Parcels that their recipients refused. */
  unwanted: number
}

interface Position {
  readonly to: AgentId
  readonly from: AgentId
  readonly priority: Priority
  readonly sequence: number
  readonly bytes: number
}

interface Handover {
  readonly mail: Mail
  readonly done: Promise<void>
}

/** Keeps encrypted mail for other agents. */
export class MailRelay {
  readonly counts: RelayCounts = {
    kept: 0,
    repeated: 0,
    refused: 0,
    handedOver: 0,
    expired: 0,
    unwanted: 0,
  }
  readonly #parts: MailRelayParts
  #quota: RelayQuota
  /** Parcels by sender, recipient and id. */
  readonly #places = new Map<string, Position>()
  /** The next number of each lane that has parcels. */
  readonly #next = new Map<string, number>()
  readonly #running = new Set<AgentId>()
  readonly #retries = new Map<AgentId, Timer>()
  #isClosed = false

  constructor(parts: MailRelayParts) {
    this.#parts = parts
    this.#quota = this.#read()
    // Senders repeat the mail that was not durable when the store failed.
    parts.store.watchRecovery?.(() => {
      this.#quota = this.#read()
      for (const { to } of parts.store.outboxLanes()) this.pump(to)
    })
  }

  #read(): RelayQuota {
    const { store, limits = {} } = this.#parts
    const quota = new RelayQuota(limits)
    this.#quota = quota
    this.#places.clear()
    this.#next.clear()
    for (const lane of store.outboxLanes()) {
      if (lane.messages === 0) continue
      this.#next.set(`${lane.to} ${lane.priority}`, lane.next)
      for (const mail of this.#lane(lane.to, lane.priority)) this.#adopt(lane.to, mail)
    }
    return quota
  }

  get use(): { readonly parcels: number; readonly bytes: number } {
    const { parcels, bytes } = this.#quota
    return { parcels, bytes }
  }

  /**
   * Resolves with signed receipts once the parcel is durable. Throws a `Refusal` that its sender
   * may read.
   */
  async keep(from: AgentId, parcel: Parcel): Promise<Uint8Array> {
    const { clock, signer, store } = this.#parts
    const head = inspectSealedMail(parcel.sealed, clock.wallMs())
    if (!head.ok) throw this.#refusal(head.fault)
    if (agentIdOf(head.value.from) !== from) throw this.#refusal('relay_mail_of_another')
    const to = agentIdOf(head.value.to)
    const id = parcelIdOf(parcel.entries)
    if (this.#places.has(keyOf(from, to, id))) this.counts.repeated += 1
    else this.#store(from, to, { ...head.value, id }, parcel)
    await store.settled()
    const digest = sha256(parcel.sealed)
    const entries = parcel.entries.map((entry) => ({
      level: 'stored' as const,
      reason: 'none' as const,
      ...entry,
      digest,
    }))
    const receipts = await signReceipts(signer, { from, to, atMs: clock.wallMs() }, entries)
    this.pump(to)
    return receipts
  }

  #store(
    from: AgentId,
    to: AgentId,
    { id, createdMs, expiresMs }: SealedMailHead,
    { priority, sealed }: Parcel,
  ): void {
    const { serves, store } = this.#parts
    if (!serves(to)) throw this.#refusal('relay_recipient_unknown')
    if (this.#quota.objection(from, to, sealed.length) !== undefined) this.#dropExpired()
    const objection = this.#quota.objection(from, to, sealed.length)
    if (objection !== undefined) throw this.#refusal(objection)
    const lane = `${to} ${priority}`
    const sequence = this.#next.get(lane) ?? store.outboxFloor({ to, priority })
    const [type, receipt, isKeyed] = ['sealed-mail', 'none', false] as const
    const times = { createdMs, expiresMs }
    const payload = sealed.slice()
    store.post(to, {
      id,
      type,
      priority,
      sequence,
      ...times,
      receipt,
      isKeyed,
      payload,
    })
    this.#next.set(lane, sequence + 1)
    this.#remember({ from, to, priority, sequence, bytes: sealed.length }, id)
    this.counts.kept += 1
  }

  #refusal(reason: string): Refusal {
    this.counts.refused += 1
    return new Refusal(reason, { reason })
  }

  // ── Handing over ───────────────────────────────────────────────────────────────────────────────────────

  /** Hands over what there is for a connected recipient. Call this when an agent has connected. */
  pump(to: AgentId): void {
    const { isConnected, clock, logger } = this.#parts
    if (this.#isClosed || this.#running.has(to) || this.#retries.has(to) || !isConnected(to)) return
    this.#running.add(to)
    this.#handOverAll(to)
      .catch((error) => {
        if (this.#isClosed) return
        logger.log('debug', 'relay-delayed', { to, reason: describeError(error) })
        const again = () => {
          this.#retries.delete(to)
          this.pump(to)
        }
        this.#retries.set(to, clock.setTimer(relayRetryMs, again))
      })
      .finally(() => {
        this.#running.delete(to)
        // A parcel may have arrived since the last check.
        if (!this.#isClosed && this.#mostUrgent(to).length > 0) this.pump(to)
      })
      .catch(() => {
        // The store reports its failure, and its recovery hands everything over again.
      })
  }

  /** A sliding window: each answer makes room for further parcels. */
  async #handOverAll(to: AgentId): Promise<void> {
    const flights: Handover[] = []
    try {
      while (!this.#isClosed) {
        for (const mail of this.#mostUrgent(to, flights)) {
          const done = this.#handOver(to, mail)
          // It is awaited in its turn.
          done.catch(() => {})
          flights.push({ mail, done })
        }
        if (flights.length === 0) return
        await flights.shift()?.done
      }
    } finally {
      await Promise.allSettled(flights.map(({ done }) => done))
    }
  }

  /** The next parcels that fit into the window beside those in flight. */
  #mostUrgent(to: AgentId, flights: readonly Handover[] = []): readonly Mail[] {
    const { store } = this.#parts
    const messagesMax = relayHandoverParcelsMax - flights.length
    const bytesMax = flights.reduce(
      (left, { mail }) => left - mail.payload.length,
      relayHandoverBytesMax,
    )
    if (messagesMax <= 0 || bytesMax <= 0) return []
    for (const priority of mailPriorities) {
      const lane = { to, priority }
      const last = flights.findLast(({ mail }) => mail.priority === priority)?.mail
      const from = last === undefined ? store.outboxFloor(lane) : last.sequence + 1
      const mails = store.outgoing(lane, from, { messagesMax, bytesMax })
      if (mails.length > 0) return mails
    }
    return []
  }

  async #handOver(to: AgentId, mail: Mail): Promise<void> {
    const { clock, handOver, logger } = this.#parts
    if (mail.expiresMs <= clock.wallMs()) {
      this.#forget(to, mail)
      this.counts.expired += 1
      return
    }
    try {
      await handOver(to, mail.payload)
      this.counts.handedOver += 1
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      this.counts.unwanted += 1
      logger.log('info', 'relay-unwanted', { to, reason: error.message })
    }
    this.#forget(to, mail)
  }

  // ── What is kept ───────────────────────────────────────────────────────────────────────────────────────

  /** Reads the parcels for one recipient and priority, a few at a time. */
  *#lane(to: AgentId, priority: Priority): Iterable<Mail> {
    const { store } = this.#parts
    const bounds = { messagesMax: relayHandoverParcelsMax, bytesMax: relayHandoverBytesMax }
    for (let at = store.outboxFloor({ to, priority }); ; ) {
      const mails = store.outgoing({ to, priority }, at, bounds)
      yield* mails
      const last = mails.at(-1)
      if (last === undefined) return
      at = last.sequence + 1
    }
  }

  #adopt(to: AgentId, { id, payload, priority, sequence }: Mail): void {
    const envelope = decodeEnvelope(payload)
    const from = envelope.ok ? agentIdOf(envelope.value.from) : to
    this.#remember({ from, to, priority, sequence, bytes: payload.length }, id)
  }

  #remember(position: Position, id: Uint8Array): void {
    this.#places.set(keyOf(position.from, position.to, id), position)
    this.#quota.count(position.from, position.to, position.bytes, 1)
  }

  #dropExpired(): void {
    const nowMs = this.#parts.clock.wallMs()
    for (const { to, priority, messages } of this.#parts.store.outboxLanes()) {
      if (messages === 0) continue
      for (const mail of this.#lane(to, priority)) {
        const isAbandoned = mail.createdMs + mailTtlMsMax <= nowMs && !this.#parts.serves(to)
        if (mail.expiresMs > nowMs && !isAbandoned) continue
        this.#forget(to, mail)
        this.counts.expired += 1
      }
    }
  }

  #forget(to: AgentId, { id, payload, priority, sequence }: Mail): void {
    const envelope = decodeEnvelope(payload)
    const from = envelope.ok ? agentIdOf(envelope.value.from) : to
    if (!this.#places.delete(keyOf(from, to, id))) return
    this.#quota.count(from, to, payload.length, -1)
    const { store } = this.#parts
    store.confirm({ to, priority }, [sequence])
    const lane = `${to} ${priority}`
    if (store.outboxFloor({ to, priority }) === this.#next.get(lane)) this.#next.delete(lane)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    for (const timer of this.#retries.values()) timer.cancel()
    await this.#parts.store.close()
  }
}

function keyOf(from: AgentId, to: AgentId, id: Uint8Array): string {
  return `${from} ${to} ${hexEncode(id)}`
}
