// Sends what the program addresses to one peer: it finds the session or opens one, and takes the
// path and the delivery guarantee that the options ask for.

import type { Clock } from '@myelin/base'
import type { Connections, Link, Targets } from '@myelin/connections'
import { checkOptions, FabricError } from '@myelin/connections'
import type { Guard } from '@myelin/guard'
import {
  AnswerReader,
  type IncomingMessage,
  type RequestOptions,
  type SessionStream,
} from '@myelin/session'
import type { MessageTypes } from '@myelin/wire'
import {
  checkSendOptions,
  requestRules,
  requestStreamRules,
  sendManyRules,
  streamRules,
} from './call-options.ts'
import type { DeliverySender } from './delivery/delivery-sender.ts'
import type { CircuitPath } from './messages/circuit-path.ts'
import { offerEarly } from './messages/early.ts'
import type {
  DeliveryOptions,
  MessageOptions,
  PathOptions,
  Received,
  SendOptions,
} from './messages/message.ts'
import {
  answerOf,
  ask,
  batchesOf,
  encodePayload,
  failureOf,
  post,
  postMany,
  readAnswer,
  requireAllowed,
} from './messages/posting.ts'
import { whenDrained } from './messages/room.ts'
import type { Shedding } from './messages/shedding.ts'

export interface MessengerParts {
  readonly clock: Clock
  readonly requestTimeoutMs?: number | undefined
  readonly guard: Pick<Guard, 'gate'>
  readonly types: MessageTypes
  readonly targets: Pick<Targets, 'whenResolved' | 'through' | 'resolve' | 'other'>
  readonly connections: Pick<Connections, 'openLink' | 'links' | 'requireReachable'>
  readonly shedding: Shedding
  readonly circuitPath: Pick<CircuitPath, 'open'>
  readonly deliverySender: Pick<DeliverySender, 'send' | 'hasPending'>
}

const sent = Promise.resolve()

export class Messenger {
  readonly #parts: MessengerParts

  constructor(parts: MessengerParts) {
    this.#parts = parts
  }

  /** Most messages find an open session with room. They need no promise, so this also throws. */
  send(to: string, type: string, payload: unknown, options: SendOptions): Promise<void> {
    checkSendOptions(options)
    const isPlain = options.path !== 'circuit' && options.delivery !== 'at-least-once'
    const link = isPlain ? this.#parts.connections.openLink(to) : undefined
    if (link === undefined) return this.#send(to, type, payload, options)
    this.requireMemory(to, options)
    const hasRoom = post(link, type, encodePayload(this.#parts.types, type, payload), options)
    return hasRoom ? sent : this.#room(link, options.signal)
  }

  async #send(
    to: string,
    type: string,
    payload: unknown,
    options: SendOptions,
  ): Promise<undefined> {
    const bytes = encodePayload(this.#parts.types, type, payload)
    const { signal, path, delivery } = options
    const finding = this.#parts.targets.whenResolved(to, {
      signal,
      path,
      isDurable: delivery === 'at-least-once',
    })
    if (finding !== undefined) await finding
    this.requireMemory(to, options)
    if (isHidden(options)) await this.#hide(to, options)
    if (options.delivery === 'at-least-once') {
      await this.#sendAcknowledged(to, type, bytes, options)
      return undefined
    }
    const link = this.#parts.connections.openLink(to)
    if (link === undefined) await this.#postLater(to, type, bytes, options)
    else if (!post(link, type, bytes, options)) await this.#room(link, options.signal)
    return undefined
  }

  async sendMany(
    to: string,
    type: string,
    payloads: readonly unknown[],
    options: DeliveryOptions & PathOptions = {},
  ): Promise<void> {
    checkOptions('sendMany', options, sendManyRules)
    const { types, targets, connections } = this.#parts
    const encoded = payloads.map((payload) => encodePayload(types, type, payload))
    const finding = targets.whenResolved(to, options)
    if (finding !== undefined) await finding
    this.requireMemory(to, options)
    if (isHidden(options)) await this.#hide(to, options)
    for (const batch of batchesOf(encoded)) {
      options.signal?.throwIfAborted()
      const open = connections.openLink(to)
      const full =
        open === undefined
          ? await targets.through(to, options, (link) => postMany(link, type, batch, options))
          : postMany(open, type, batch, options)
      if (full !== undefined) await this.#room(full, options.signal)
    }
  }

  request(
    to: string,
    type: string,
    payload: unknown,
    given: MessageOptions & PathOptions & RequestOptions = {},
  ): Promise<Received<never>> {
    const { types, connections, requestTimeoutMs: timeoutMs } = this.#parts
    // There is no `async` here because it would cost more than everything else in this function.
    try {
      checkOptions('request', given, requestRules)
      const isUsual = timeoutMs === undefined || (given.timeoutMs ?? given.stallMs) !== undefined
      const options = isUsual ? given : { ...given, timeoutMs }
      const bytes = encodePayload(types, type, payload)
      const link = isHidden(options) ? undefined : connections.openLink(to)
      if (link !== undefined) this.requireMemory(to, options)
      // The codec of the type ensures that the payload fits.
      return (
        link === undefined
          ? this.#askLater(to, type, bytes, options)
          : ask(link, type, bytes, options, types)
      ) as Promise<Received<never>>
    } catch (error) {
      return Promise.reject(error)
    }
  }

  requestStream(
    to: string,
    type: string,
    payload: unknown,
    options: DeliveryOptions & PathOptions & RequestOptions = {},
  ): AsyncIterableIterator<Received> {
    const { clock, types, targets } = this.#parts
    let used: Link
    const decode = (part: IncomingMessage) => readAnswer(used, part, types)
    try {
      checkOptions('requestStream', options, requestStreamRules)
    } catch (error) {
      return new AnswerReader({}, { clock, decode, ask: () => Promise.reject(error) })
    }
    return new AnswerReader(options, {
      clock,
      decode,
      ask: async (given, sink) => {
        const bytes = encodePayload(types, type, payload)
        const finding = targets.whenResolved(to, { ...options, signal: given.signal })
        const limits = finding === undefined ? given : shortened(given, await finding)
        this.requireMemory(to, options)
        if (isHidden(options)) await this.#hide(to, { ...options, ...limits })
        await targets.through(to, limits, (link) => {
          used = link
          requireAllowed(link, type)
          const ended = link.session.request(type, bytes, { ...options, ...limits }, sink)
          return ended.catch((error: unknown) => Promise.reject(failureOf(type, error)))
        })
      },
    })
  }

  async stream(
    to: string,
    type: string,
    options: PathOptions & Pick<DeliveryOptions, 'signal'> = {},
  ): Promise<SessionStream> {
    checkOptions('stream', options, streamRules)
    const finding = this.#parts.targets.whenResolved(to, options)
    if (finding !== undefined) await finding
    if (isHidden(options)) await this.#hide(to, options)
    return await this.#parts.targets.through(to, options, (link) => {
      requireAllowed(link, type)
      return link.session.openStream(type)
    })
  }

  /** Throws `FABRIC_OVERLOADED` for a message that this agent has no memory for. */
  requireMemory(to: string, { priority }: DeliveryOptions): void {
    const { targets, connections, shedding, deliverySender } = this.#parts
    if (shedding.pressure === 'none') return
    const agent = targets.resolve(to)
    const link = connections.links.get(agent)
    shedding.requireRoom(
      priority,
      () => (link?.session.stats.queuedBytes ?? 0) > 0 || deliverySender.hasPending(agent),
    )
  }

  /** Sends to a peer that has no session, or whose session others are waiting for. */
  async #postLater(
    to: string,
    type: string,
    bytes: Uint8Array,
    options: MessageOptions,
  ): Promise<void> {
    const { guard, targets } = this.#parts
    const { signal, priority } = options
    const message = { type, payload: bytes, isRequest: false, priority }
    const early = isEarly(options) ? offerEarly(guard, targets.other(to), message) : undefined
    const full = await targets.through(to, { signal, early: early?.offer }, (link) =>
      early?.takenIn(link) !== undefined || post(link, type, bytes, options) ? undefined : link,
    )
    if (full !== undefined) await this.#room(full, signal)
  }

  async #askLater(
    to: string,
    type: string,
    bytes: Uint8Array,
    given: MessageOptions & PathOptions & RequestOptions,
  ): Promise<Received> {
    const { signal, path, stallMs, timeoutMs = stallMs } = given
    const finding = this.#parts.targets.whenResolved(to, { signal, path, timeoutMs })
    const options = finding === undefined ? given : shortened(given, await finding)
    this.requireMemory(to, options)
    if (isHidden(options)) await this.#hide(to, options)
    const { guard, types, targets } = this.#parts
    const { priority } = options
    const message = { type, payload: bytes, isRequest: true, priority }
    const early = isEarly(options)
      ? offerEarly(guard, targets.other(to), message, options)
      : undefined
    return await targets.through(to, { signal, early: early?.offer }, (link) => {
      const response = early?.takenIn(link)?.response
      return response === undefined
        ? ask(link, type, bytes, options, types)
        : answerOf(link, type, response, types)
    })
  }

  async #sendAcknowledged(
    to: string,
    type: string,
    bytes: Uint8Array,
    { priority, ttlMs, signal, trace }: SendOptions,
  ): Promise<void> {
    const { targets, connections, deliverySender } = this.#parts
    const agent = targets.other(to)
    if (priority !== undefined && priority !== 'normal') {
      const message =
        'messages with delivery "at-least-once" keep their order; leave out the priority'
      throw new FabricError('FABRIC_OPTION', message, { kind: 'usage' })
    }
    // There has to be a session, or an address to open one.
    connections.requireReachable(agent)
    await deliverySender.send(agent, type, bytes, { ttlMs, signal, trace })
  }

  async #hide(to: string, { signal }: DeliveryOptions): Promise<void> {
    await this.#parts.circuitPath.open(this.#parts.targets.other(to), signal)
  }

  #room(link: Link, signal: AbortSignal | undefined): Promise<void> {
    return whenDrained(link, { clock: this.#parts.clock, signal })
  }
}

/** The first packet of a session has no room for a trace context. */
function isEarly({ isRepeatable, trace }: MessageOptions): boolean {
  return Boolean(isRepeatable) && trace === undefined
}

/** What asks for this path must never leave on another. */
function isHidden({ path }: Pick<SendOptions, 'path'>): boolean {
  return path === 'circuit'
}

/** Returns the options with the time that is left after the wait for a name. */
function shortened<Options extends RequestOptions>(options: Options, waitedMs: number): Options {
  const { timeoutMs } = options
  if (timeoutMs === undefined) return options
  return { ...options, timeoutMs: Math.max(1, Math.ceil(timeoutMs - waitedMs)) }
}
