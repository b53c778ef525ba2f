// Messages over the flood. One for a single node is sent in rounds until a receipt arrives:
//
//   answer(u8) ‖ the first 16 bytes of the SHA-256 of the message
//
// A message is handled once. If a later round of it arrives, its receipt was lost and is sent again.

import {
  ByteReader,
  type Clock,
  concatBytes,
  describeError,
  equalBytes,
  hexEncode,
  type Logger,
  type Random,
  RecentMap,
} from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { Flood } from './flood.ts'
import { addressOf, everyone, type Frame, type MessageHead, type RadioAddress } from './frame.ts'
import { duplicateMs, hopsMax, messagesRememberedMax, receiptWait, roundsMax } from './limits.ts'
import {
  type Message,
  type MessageKind,
  type RadioSigner,
  signMessage,
  verifyMessage,
} from './message.ts'
import { Assemblies, framesOf, roundOf } from './shards.ts'

/** The index is the number on the air. */
const answers = ['refused', 'taken', 'kept'] as const
/** `kept`: the recipient sleeps, and its friend has the message in memory. */
export type RadioAnswer = (typeof answers)[number]

export interface ExchangeParts {
  readonly signer: RadioSigner
  readonly flood: Flood
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** Handles a genuine message. Resolves with the answer for its receipt, if it gets one. */
  readonly handle: (message: Message, hops: number) => Promise<RadioAnswer | undefined>
}

export interface Recipient {
  readonly key: Uint8Array
  /** How far away it was last. Frames get a few hops more. */
  readonly hops: number
  /** The node that may answer `kept` for it. */
  readonly friend?: RadioAddress | undefined
}

interface Transfer {
  readonly to: Recipient
  answer: RadioAnswer | undefined
  /** Ends the wait for a receipt. */
  wake(): void
}

interface Handled {
  readonly untilMs: number
  readonly hops: number
  /** The last round of the message that was answered. */
  round: number
  receipt?: Message
  receiptRounds: number
}

export class Exchange {
  readonly counts = { forged: 0 }
  readonly #parts: ExchangeParts
  readonly #assemblies = new Assemblies()
  readonly #handled = new RecentMap<string, Handled>(messagesRememberedMax)
  /** By the digest of their message. */
  readonly #transfers = new Map<string, Transfer>()
  #isClosed = false

  constructor(parts: ExchangeParts) {
    this.#parts = parts
  }

  get isWaiting(): boolean {
    return this.#transfers.size > 0
  }

  sign(kind: MessageKind, destination: RadioAddress, payload: Uint8Array): Promise<Message> {
    const id = new ByteReader(this.#parts.random.fill(new Uint8Array(4))).u32()
    return signMessage({ kind, destination, id, payload }, this.#parts.signer)
  }

  async announce(payload: Uint8Array): Promise<void> {
    const message = await this.sign('announcement', everyone, payload)
    await this.#parts.flood.send(framesOf(message, 0, hopsMax))
  }

  /** Resolves with the answer and the rounds that it took; with undefined if none came. */
  async transfer(
    kind: MessageKind,
    to: Recipient,
    payload: Uint8Array,
  ): Promise<{ readonly answer: RadioAnswer; readonly rounds: number } | undefined> {
    const { flood, clock } = this.#parts
    const message = await this.sign(kind, addressOf(to.key), payload)
    const name = hexEncode(digestOf(message))
    const transfer: Transfer = { to, answer: undefined, wake: () => {} }
    const isOpen = () => transfer.answer === undefined && !this.#isClosed
    this.#transfers.set(name, transfer)
    let rounds = 0
    for (; rounds < roundsMax && isOpen(); rounds += 1) {
      await flood.send(framesOf(message, rounds, reachOf(to.hops, rounds)), isOpen)
      if (!isOpen()) continue
      const { baseMs, perHopMs, growth } = receiptWait
      const { promise, resolve } = Promise.withResolvers<void>()
      const timer = clock.setTimer((baseMs + perHopMs * to.hops) * growth ** rounds, resolve)
      transfer.wake = resolve
      await promise
      timer.cancel()
    }
    this.#transfers.delete(name)
    return transfer.answer && { answer: transfer.answer, rounds }
  }

  /** Takes a frame of a message that this node is interested in. */
  hear(frame: Frame): void {
    const handled = this.#handledOf(frame)
    if (handled !== undefined) {
      if (roundOf(frame) <= handled.round) return
      handled.round = roundOf(frame)
      this.#sendReceipt(handled)
      return
    }
    const whole = this.#assemblies.add(frame)
    if (whole === undefined) return
    const message = verifyMessage(frame, whole.bytes)
    if (message.ok && message.value.source === frame.source)
      void this.#handle(message.value, whole.hops, roundOf(frame))
    else this.counts.forged += 1
  }

  /** Takes a message that a friend has kept. It gets no receipt, because its sender had one. */
  async hearKept(head: Pick<MessageHead, 'destination' | 'id'>, bytes: Uint8Array): Promise<void> {
    const message = verifyMessage(head, bytes)
    if (!message.ok || message.value.kind !== 'data') this.counts.forged += 1
    else if (this.#handledOf(message.value) === undefined) {
      this.#remember(message.value, hopsMax, 0)
      await this.#parts.handle(message.value, hopsMax)
    }
  }

  close(): void {
    this.#isClosed = true
    for (const transfer of this.#transfers.values()) transfer.wake()
  }

  async #handle(message: Message, hops: number, round: number): Promise<void> {
    const handled = this.#remember(message, hops, round)
    try {
      if (message.kind === 'receipt') this.#takeReceipt(message)
      const answer = await this.#parts.handle(message, hops)
      if (answer === undefined) return
      const payload = concatBytes(Uint8Array.of(answers.indexOf(answer)), digestOf(message))
      handled.receipt = await this.sign('receipt', message.source, payload)
      this.#sendReceipt(handled)
    } catch (error) {
      this.#parts.logger.log('warn', 'bitchat-message-failed', { reason: describeError(error) })
    }
  }

  #sendReceipt(handled: Handled): void {
    const { flood } = this.#parts
    const { receipt, receiptRounds, hops } = handled
    if (receipt === undefined || receiptRounds >= roundsMax || flood.isCongested) return
    handled.receiptRounds += 1
    void flood.send(framesOf(receipt, receiptRounds, reachOf(hops, receiptRounds)))
  }

  #takeReceipt({ key, source, payload }: Message): void {
    const transfer = this.#transfers.get(hexEncode(payload.subarray(1)))
    const answer = answers[payload[0] as number]
    if (transfer === undefined || answer === undefined) return
    const { to } = transfer
    if (answer === 'kept' ? source !== to.friend : !equalBytes(key, to.key)) return
    transfer.answer ??= answer
    transfer.wake()
  }

  #handledOf({ source, id }: MessageHead): Handled | undefined {
    const handled = this.#handled.peek(`${source} ${id}`)
    return handled && handled.untilMs > this.#parts.clock.monotonicMs() ? handled : undefined
  }

  #remember({ source, id }: MessageHead, hops: number, round: number): Handled {
    const untilMs = this.#parts.clock.monotonicMs() + duplicateMs
    this.#handled.delete(`${source} ${id}`)
    return this.#handled.take(`${source} ${id}`, () => ({ untilMs, hops, round, receiptRounds: 0 }))
  }
}

/** The first round goes only as far as needed. Later ones go further, because nodes move. */
function reachOf(hops: number, round: number): number {
  return Math.min(hopsMax, hops + 2 * round)
}

function digestOf({ bytes }: Message): Uint8Array {
  return sha256(bytes).subarray(0, 16)
}
