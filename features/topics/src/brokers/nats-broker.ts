// Each retained topic is a stream of JetStream, `TOPICS_SPACE_NAME`, with the subject
// `myelin.topics.SPACE.NAME`. A reader has a consumer without acknowledgements, which it replaces
// whenever the numbers do not follow each other.

import { describeError, emptyBytes, hasReason } from '@myelin/base'
import {
  consumerSubject,
  decodeMessage,
  deliveryOf,
  hadNoResponder,
  type MessageAnswer,
  type NatsLink,
  nanosPerMs,
  natsCodes,
  streamSubject,
} from '@myelin/engines/brokers'
import type { ReaderGap } from '@myelin/mail'
import { topicError } from '../errors.ts'
import { brokerPageMax, pollMs } from '../limits.ts'
import {
  anchorOf,
  type Contents,
  type Extent,
  type Limits,
  locate,
  type Position,
  type Start,
} from '../log.ts'
import type { Broker, ReadStream, SealedEntry, SealedPage } from './broker.ts'

interface StreamInfo {
  readonly created: string
  readonly state: { readonly first_seq: number; readonly last_seq: number; readonly bytes: number }
}

interface Pulling {
  readonly consumer: string
  /** What it has delivered last. */
  after: Position
  isNew: boolean
}

interface Waiting extends PromiseWithResolvers<void> {
  readonly serial: number
}

export class NatsBroker implements Broker {
  readonly title: string
  readonly #link: NatsLink
  readonly #space: string
  /** For each stream that is being created again, the publications that wait for it. */
  readonly #creating = new Map<string, Waiting[]>()
  #serial = 0

  constructor(link: NatsLink, space: string) {
    this.title = link.title
    this.#link = link
    this.#space = space
  }

  get warnings(): Broker['warnings'] {
    return this.#link.warnings
  }

  async retain(stream: string, { bytesMax, keepMs }: Limits): Promise<void> {
    const name = this.#nameOf(stream)
    const limits = { max_age: keepMs * nanosPerMs, duplicate_window: 100 * nanosPerMs }
    const terms = { name, subjects: [this.#subjectOf(stream)], discard: 'old', ...limits }
    const isNew = (await this.#info(name)) === undefined
    const { config } = await this.#link.ensureStream(terms)
    if (config.storage !== 'file')
      throw topicError('TOPIC_STORE', `NATS would lose publications: give ${name} file storage`)
    if (config.max_bytes === bytesMax && config.max_age === limits.max_age) return
    const body = { ...config, ...limits, max_bytes: bytesMax }
    try {
      await this.#link.call({ subject: streamSubject('UPDATE', name), body })
    } catch (error) {
      if (!hasReason(error, 'storage_limit')) throw error
      // It would stay without a limit.
      if (isNew && (await this.#info(name))?.state.last_seq === 0) await this.delete(stream)
      const message = `NATS reserves the bytesMax of each topic, even while it is empty, and has no room for ${bytesMax} bytes; pass a lower bytesMax to topics.retain, or forget another topic (${describeError(error)})`
      throw topicError('TOPIC_STORE', message)
    }
  }

  async append(stream: string, limits: Limits, body: Uint8Array): Promise<number> {
    const { payloadBytesMax } = this.#link
    if (body.length > payloadBytesMax) {
      const message = `${this.title} takes at most ${payloadBytesMax} bytes in a message; publish less, or raise its max_payload`
      throw topicError('TOPIC_INPUT', message)
    }
    this.#serial += 1
    const serial = this.#serial
    const request = { subject: this.#subjectOf(stream), body }
    if (!this.#creating.has(stream))
      try {
        return ((await this.#link.call(request)) as { seq: number }).seq
      } catch (error) {
        if (!hadNoResponder(error)) throw error
      }
    await this.#recreate(stream, limits, serial)
    return ((await this.#link.call(request)) as { seq: number }).seq
  }

  async contents(stream: string): Promise<Contents | undefined> {
    const state = (await this.#info(this.#nameOf(stream)))?.state
    return (
      state && { first: Math.max(1, state.first_seq), last: state.last_seq, bytes: state.bytes }
    )
  }

  async delete(stream: string): Promise<void> {
    const subject = streamSubject('DELETE', this.#nameOf(stream))
    await this.#link.call({ subject, body: emptyBytes }, natsCodes.streamMissing)
  }

  reader(stream: string): ReadStream {
    const name = this.#nameOf(stream)
    let pulling: Pulling | undefined
    return async (start, mayWait, signal) => {
      let current = pulling
      let gaps: readonly ReaderGap[] = []
      pulling = undefined
      if (typeof start === 'string' || current?.after.cursor !== start.cursor) {
        const found = await this.#locate(name, start)
        if (found === undefined) return undefined
        const { after, last } = found
        gaps = found.gaps
        if (after.cursor >= last && (!mayWait || gaps.length > 0))
          return { items: gaps, end: after, hasMore: false }
        current = { consumer: await this.#consume(name, after.cursor + 1), after, isNew: true }
      }
      const page = await this.#pull(name, current, signal)
      if (page.items.length > 0) pulling = current
      else this.#dismiss(name, current.consumer)
      return { ...page, items: [...gaps, ...page.items] }
    }
  }

  close(): Promise<void> {
    return this.#link[Symbol.asyncDispose]()
  }

  /** Creates a stream that was deleted or lost. Then the publications go on in their order. */
  #recreate(stream: string, limits: Limits, serial: number): Promise<void> {
    const waiting = this.#creating.get(stream) ?? []
    const own = { ...Promise.withResolvers<void>(), serial }
    if (waiting.push(own) > 1) return own.promise
    const settle = (end: (one: Waiting) => void): void => {
      this.#creating.delete(stream)
      waiting.sort((a, b) => a.serial - b.serial).forEach(end)
    }
    this.#creating.set(stream, waiting)
    this.retain(stream, limits).then(
      () => settle(({ resolve }) => resolve()),
      (error) => settle(({ reject }) => reject(error)),
    )
    return own.promise
  }

  /** A new consumer skips only what was deleted. An older one may have lost a delivery. */
  async #pull(name: string, pulling: Pulling, signal: AbortSignal): Promise<SealedPage> {
    const subject = consumerSubject('MSG.NEXT', name, pulling.consumer)
    const stored = await this.#link.pullPage(subject, brokerPageMax, signal)
    const next = { batch: 1, expires: pollMs * nanosPerMs }
    const messages = stored?.length
      ? stored
      : ((await this.#link.pull(subject, next, signal)) ?? [])
    const items: (SealedEntry | ReaderGap)[] = []
    let hasMore = false
    for (const { reply = '', data } of messages) {
      const { sequence: cursor, timeMs, pending } = deliveryOf(reply)
      const count = cursor - pulling.after.cursor - 1
      hasMore = pending > 0 || count !== 0
      if (count < 0 || (count > 0 && !pulling.isNew)) break
      if (count > 0) items.push({ reason: 'dropped', count })
      items.push({ cursor, timeMs, sealed: data })
      pulling.after = { cursor, timeMs }
      pulling.isNew = false
    }
    return { items, end: pulling.after, hasMore }
  }

  #info(name: string): Promise<StreamInfo | undefined> {
    const asking = { subject: streamSubject('INFO', name), body: {} }
    return this.#link.call<StreamInfo>(asking, natsCodes.streamMissing)
  }

  async #locate(name: string, start: Start) {
    const info = await this.#info(name)
    if (info === undefined) return undefined
    const { first_seq: first, last_seq: last } = info.state
    const extent: Extent = { createdMs: Date.parse(info.created), first: Math.max(1, first), last }
    const seq = anchorOf(start, extent)
    const getting = { subject: streamSubject('MSG.GET', name), body: { seq } }
    const isThere = seq >= extent.first && seq <= last
    const anchor =
      isThere && (await this.#link.call<MessageAnswer>(getting, natsCodes.messageMissing))
    return { ...locate(start, extent, anchor ? decodeMessage(anchor).timeMs : undefined), last }
  }

  async #consume(name: string, cursor: number): Promise<string> {
    const config = {
      deliver_policy: 'by_start_sequence',
      opt_start_seq: cursor,
      ack_policy: 'none',
      mem_storage: true,
      num_replicas: 1,
      inactive_threshold: 2 * pollMs * nanosPerMs,
    }
    const request = {
      subject: consumerSubject('CREATE', name),
      body: { stream_name: name, config },
    }
    return ((await this.#link.call(request)) as { name: string }).name
  }

  #dismiss(name: string, consumer: string): void {
    const subject = consumerSubject('DELETE', name, consumer)
    this.#link.call({ subject, body: {} }).catch(() => {})
  }

  #nameOf(stream: string): string {
    return `TOPICS_${this.#space}_${stream}`
  }

  #subjectOf(stream: string): string {
    return `myelin.topics.${this.#space}.${stream}`
  }
}
