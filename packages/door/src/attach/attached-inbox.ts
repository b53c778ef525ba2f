// Reads mail through the door. It asks for one mail at a time, so that the rest stays in the inbox for
// other readers. Mail that is not acknowledged when the connection ends is delivered again.

import { withDeadline } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import {
  FabricError,
  ignoreEnded,
  type MailEnds,
  mailEnds,
  mailTtlMsMax,
  type NextOptions,
  type Subscription,
  type TakenMail,
} from '@myelin/fabric'
import type { MessageTypes } from '@myelin/wire'
import { type DoorFrame, json, op } from '../protocol/door-frame.ts'
import type { AttachedInbox } from './attached-agent.ts'
import { checkOptions, nextRules } from './attached-options.ts'
import type { Attachment } from './attachment.ts'
import { type DoorLink, errorOf, notTaken } from './door-link.ts'
import { receivedOf } from './received.ts'

/** The inbox on one connection. */
interface Channel {
  readonly link: DoorLink
  readonly arrived: DoorFrame[]
  /** The numbers of the mails that have not been ended. */
  readonly open: Set<number>
  /** Whether the agent itself delays a released mail. */
  readonly takesDelay: boolean
  id?: number
  /** The credit that lets one more mail come. */
  owedBytes: number
}

export class DoorInbox implements AttachedInbox {
  readonly #attachment: Attachment
  readonly #types: MessageTypes
  readonly #kept: Subscription
  readonly #waiting = new Set<() => void>()
  #channel: Channel | undefined
  #end: { readonly failure?: unknown } | undefined

  constructor(attachment: Attachment, types: MessageTypes, wanted: readonly string[] | undefined) {
    this.#attachment = attachment
    this.#types = types
    this.#kept = attachment.keep('the inbox', async (link, signal) => {
      const takesDelay = attachment.greeting.extensions?.includes('inbox-ends') === true
      const channel: Channel = { link, arrived: [], open: new Set(), takesDelay, owedBytes: 1 }
      const take = (frame: DoorFrame): void => {
        channel.arrived.push(frame)
        channel.open.add(frame.number)
        channel.owedBytes += frame.bytes
        this.#wake()
      }
      const options = JSON.stringify({ types: wanted, credit: 0 })
      const opened = await link.open({ op: op.inbox, options }, { signal, take })
      channel.id = opened.id
      this.#channel = channel
      this.#wake()
      return opened
    })
    this.#kept.ready.catch((failure: unknown) => this.#close({ failure }))
    attachment.closeSignal.addEventListener('abort', this[Symbol.dispose])
  }

  async next(options: NextOptions = {}): Promise<TakenMail | undefined> {
    checkOptions('inbox.next', options, nextRules)
    const { signal, timeoutMs = Infinity } = options
    const endMs = clock.monotonicMs() + timeoutMs
    for (let isLate = false; ; ) {
      signal?.throwIfAborted()
      if (this.#end?.failure !== undefined) throw this.#end.failure
      if (this.#end !== undefined) return undefined
      const mail = this.#take()
      if (mail !== undefined || isLate) return mail
      const leftMs = endMs - clock.monotonicMs()
      isLate = leftMs <= 0
      if (isLate) await this.#catchUp(signal)
      else await this.#change(signal, leftMs)
    }
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<TakenMail, void> {
    for (let mail = await this.next(); mail !== undefined; mail = await this.next()) {
      yield mail
      // After a restart of the agent the mail comes again, and the loop goes on.
      await mail.ack().catch(ignoreEnded)
    }
  }

  readonly [Symbol.dispose] = (): void => this.#close({})

  #close(end: { readonly failure?: unknown }): void {
    this.#end ??= end
    this.#attachment.closeSignal.removeEventListener('abort', this[Symbol.dispose])
    this.#kept[Symbol.dispose]()
    const { link, open = new Set<number>() } = this.#channel ?? {}
    for (const number of open) link?.fail(number, notTaken)
    open.clear()
    this.#wake()
  }

  /** Without a mail that has arrived, it asks for one. */
  #take(): TakenMail | undefined {
    const channel = this.#channel
    if (!channel?.link.isOpen) return undefined
    for (let frame = channel.arrived.shift(); frame; frame = channel.arrived.shift()) {
      const ends = endsOf(frame.number, channel)
      try {
        const { type, payload, from } = receivedOf(this.#types, frame)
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
  async #catchUp(signal: AbortSignal | undefined): Promise<void> {
    const link = await this.#attachment.reach(signal)
    // The channel opens, its credit arrives, and the agent has a turn to use it.
    for (let round = 0; round < 4 && !this.#channel?.arrived.length; round += 1) {
      this.#take()
      await link.greet(signal)
    }
  }

  async #change(signal: AbortSignal | undefined, leftMs: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#waiting.add(resolve)
    const timeoutMs = leftMs === Infinity ? undefined : leftMs
    await withDeadline(promise, { clock, signal, timeoutMs, what: 'mail' }).catch(() => {})
    this.#waiting.delete(resolve)
  }

  #wake(): void {
    for (const wake of this.#waiting) wake()
  }
}

/** The agent confirms an end when it is on disk. */
function endsOf(id: number, { link, open, takesDelay }: Channel): MailEnds {
  const fail = (kind: string, options: object = {}): void => {
    link.write({
      op: op.fail,
      id,
      options: JSON.stringify(options),
      ...json({ ...notTaken, kind }),
    })
  }
  return mailEnds({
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
      if (!link.isOpen || !open.has(id)) return false
      const options = delayMs > 0 ? { delayMs: Math.min(Math.ceil(delayMs), mailTtlMsMax) } : {}
      const release = () => open.delete(id) && fail('recoverable', options)
      if (delayMs > 0 && !takesDelay) clock.setTimer(delayMs, release)
      else release()
      return true
    },
  })
}
