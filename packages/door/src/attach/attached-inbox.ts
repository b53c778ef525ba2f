// Reads mail, a group or a retained topic through the door. It asks for one message at a time, so that the
// rest stays for other readers. What is not acknowledged when the connection ends is delivered again.

import { withDeadline } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { FabricError, type Subscription } from '@myelin/fabric'
import { mailTtlMsMax, type QueueReaderOptions } from '@myelin/mail'
import { type MessageEnds, messageEnds, type ReaderSource } from '@myelin/mail/reading'
import { type DoorFrame, type FrameParts, json, op } from '../protocol/door-frame.ts'
import { type Attachment, isClosing } from './attachment.ts'
import { type DoorLink, errorOf, notTaken } from './door-link.ts'

export interface InboxRequest extends Pick<FrameParts, 'op' | 'flags' | 'type'> {
  readonly options: object & Pick<QueueReaderOptions, 'attemptsMax'>
  /** Returns the payload of a message, and throws to refuse it. */
  payloadOf(frame: DoorFrame): unknown
}

/** How long the agent may take to store an attempt before it hands a message out, in ms. */
const countingMs = 100

/** The inbox on one connection. */
interface Channel {
  readonly link: DoorLink
  readonly arrived: DoorFrame[]
  /** The numbers of the mails that have not been ended. */
  readonly open: Set<number>
  id?: number
  isClosed?: boolean
  /** The credit that lets one more mail come. */
  owedBytes: number
}

export class DoorInbox<Item extends MessageEnds> implements ReaderSource<Item> {
  readonly clock = clock
  readonly drain: Attachment['drain']
  /** Resolves when the agent has opened the reader. */
  readonly ready: Promise<void>
  readonly #attachment: Attachment
  readonly #request: InboxRequest
  readonly #kept: Subscription
  readonly #watchers = new Set<() => void>()
  #channel: Channel | undefined
  #end: { readonly failure?: unknown } | undefined

  constructor(attachment: Attachment, request: InboxRequest) {
    this.#attachment = attachment
    this.#request = request
    this.drain = attachment.drain
    this.#kept = attachment.keep('the inbox', async (link, signal) => {
      // A group or a topic that the agent has forgotten does not come back.
      const isFinal = () => request.op === op.read && link.isOpen && !signal.aborted
      const fail = (failure: unknown): never => {
        if (isFinal() && !isClosing(failure)) this.#close({ failure })
        throw failure
      }
      const { ended } = await this.#open(link, signal).catch(fail)
      return { ended: ended.then(() => void (isFinal() && this.close()), fail) }
    })
    // A refusal closes the reader, which resolves the other promise.
    this.ready = this.#kept.ready.then(() => void this.isOver())
    this.ready.catch((failure: unknown) => this.#close({ failure }))
    attachment.closeSignal.addEventListener('abort', this.close)
  }

  isOver(): boolean {
    if (this.#end?.failure !== undefined) throw this.#end.failure
    return this.#end !== undefined
  }

  watch(wake: () => void): Disposable {
    this.#watchers.add(wake)
    return { [Symbol.dispose]: () => void this.#watchers.delete(wake) }
  }

  readonly close = (): void => this.#close({})

  async #open(link: DoorLink, signal: AbortSignal): Promise<{ readonly ended: Promise<void> }> {
    const channel: Channel = { link, arrived: [], open: new Set(), owedBytes: 1 }
    const take = (frame: DoorFrame): void => {
      channel.owedBytes += frame.bytes
      channel.arrived.push(frame)
      channel.open.add(frame.number)
      this.#wake()
    }
    const { payloadOf: _, ...request } = this.#request
    const options = JSON.stringify({ ...request.options, credit: 0 })
    const opened = await link.open({ ...request, options }, { signal, take })
    channel.id = opened.id
    this.#channel = channel
    this.#wake()
    return opened
  }

  /** What the program has never got is released, so that it does not count as failed. */
  #close(end: { readonly failure?: unknown }): void {
    this.#end ??= end
    this.#attachment.closeSignal.removeEventListener('abort', this.close)
    const { link, arrived = [], open = new Set<number>() } = this.#channel ?? {}
    for (const { number } of arrived.splice(0))
      if (open.delete(number)) link?.fail(number, notTaken)
    this.#kept[Symbol.dispose]()
    // The agent takes the others back by itself, and a late answer still ends them.
    if (this.#channel !== undefined) this.#channel.isClosed = true
    this.#wake()
  }

  /** Without a mail that has arrived, it asks for one. */
  claim(): Item | undefined {
    const channel = this.#channel
    if (!channel?.link.isOpen) return undefined
    for (let frame = channel.arrived.shift(); frame; frame = channel.arrived.shift()) {
      const ends = endsOf(frame.number, channel)
      try {
        const { type, peer: from } = frame
        const payload = this.#request.payloadOf(frame)
        return { ...JSON.parse(frame.options), type, payload, from, ...ends }
      } catch {
        ends.refuse().catch(() => {})
      }
    }
    if (channel.owedBytes > 0)
      channel.link.write({ op: op.credit, id: channel.id ?? 0, number: channel.owedBytes })
    channel.owedBytes = 0
    return undefined
  }

  /** Mail that is in the inbox counts, however short the wait is. An agent that is away is no empty inbox. */
  async catchUp(signal: AbortSignal | undefined): Promise<void> {
    const link = await this.#attachment.reach(signal)
    // The channel opens, its credit arrives, and the agent has a turn to use it.
    for (let round = 0; round < 4 && !this.#channel?.arrived.length; round += 1) {
      this.claim()
      await link.greet(signal)
    }
    const isCounted =
      this.#request.op !== op.inbox || this.#request.options.attemptsMax !== undefined
    if (!isCounted || this.#channel?.arrived.length) return
    const { promise, resolve } = Promise.withResolvers<void>()
    using _watch = this.watch(resolve)
    const limit = { clock, timeoutMs: countingMs, signal, what: 'a message' }
    await withDeadline(promise, limit).catch(() => {})
  }

  #wake(): void {
    for (const wake of this.#watchers) wake()
  }
}

/** The agent confirms an end when it is on disk. */
function endsOf(id: number, channel: Channel): MessageEnds {
  const { link, open } = channel
  const fail = (kind: string, options: object = {}): void => {
    link.write({
      op: op.fail,
      id,
      options: JSON.stringify(options),
      ...json({ ...notTaken, kind }),
    })
  }
  return messageEnds({
    finish: async (outcome) => {
      if (!open.delete(id))
        throw new FabricError(
          'FABRIC_CLOSED',
          'the reader is closed, so the mail is delivered again',
        )
      const { promise, resolve, reject } = Promise.withResolvers<DoorFrame>()
      using _ = link.expect(id, { take: resolve, lose: reject })
      if (outcome === 'refused') fail('protocol')
      else link.write({ op: op.answer, id, options: '{}' })
      const answer = await promise
      if (answer.op === op.fail) throw errorOf(answer)
    },
    release: (delayMs) => {
      if (!link.isOpen || channel.isClosed || !open.has(id)) return false
      const options = delayMs > 0 ? { delayMs: Math.min(Math.ceil(delayMs), mailTtlMsMax) } : {}
      open.delete(id)
      fail('recoverable', options)
      return true
    },
  })
}
