// Messages as programs see them: what a handler receives and returns, and the options for sending.

import type { AgentId } from '@myelin/identity'
import type { MailOptions, WantedReceipt } from '@myelin/mail'
import type { Priority } from '@myelin/session'
import type { BuiltInName, BuiltInPayloads } from '@myelin/wire'

/** A payload that is only read. Typed arrays in it may be shared with the caller. */
export type Unchanged<Value> = Value extends ArrayBufferView
  ? Value
  : Value extends readonly (infer Item)[]
    ? readonly Unchanged<Item>[]
    : Value extends object
      ? {
          readonly [Field in keyof Value]: Unchanged<Value[Field]>
        }
      : Value

/** The payload for a message type. Types that are not built in take any value. */
export type PayloadOf<Type extends string> = Type extends BuiltInName
  ? Unchanged<BuiltInPayloads[Type]>
  : unknown

/**
 * The payload of an answer. `echo` and `ping` are answered with their own type. Handlers of other
 * types may answer with any type, so check `type` in the answer.
 */
export type AnswerOf<Type extends string> = Type extends 'echo' | 'ping'
  ? BuiltInPayloads[Type]
  : unknown

/** A received message, decoded by the codec of its type. */
export interface Received<Payload = unknown> {
  /** The message type, such as `data`. */
  readonly type: string
  /** The decoded payload. */
  readonly payload: Payload
  /** The sender. The session has proved its identity. */
  readonly from: AgentId
  /** A `request` expects an answer. */
  readonly kind: 'message' | 'request' | 'response'
  /**
   * When the message was sent, as Unix time in ms, by the clock of the agent that opened the
   * session.
   */
  readonly timestampMs: number
  /** The priority that the sender chose. */
  readonly priority: Priority
  /**
   * Whether the sender learns that the message was handled, as with requests, mail and
   * `at-least-once`.
   */
  readonly isAwaited?: boolean
  /** The `traceparent` of the span that has sent it, if that was inside a trace (docs/guides/messages/traces.md). */
  readonly trace?: string | undefined
}

/** A received message as its handler gets it. A copy made with `...` lacks these three members. */
export interface HandlerInput<Payload = unknown> extends Received<Payload> {
  /**
   * Aborts when the work is not wanted any more, and the code of its `reason` says why:
   * `SESSION_REQUEST_CANCELLED`, `SESSION_REQUEST_TIMEOUT`, the code that has ended the caller's
   * session, or `FABRIC_CLOSED` when this agent closes. Messages and mail know only the last.
   */
  readonly signal: AbortSignal
  /**
   * When the caller stops waiting, as Unix time in ms by this agent's clock, or `Infinity`. The time
   * until then is the `timeoutMs` for requests that the handler makes.
   */
  readonly deadlineMs: number
  /** Whether the caller has used `requestStream`. */
  readonly isStreamed: boolean
}

/**
 * Handles messages of a type. For a request, return a payload of the request's own type, or
 * `reply(type, payload)` for another type. An async generator yields such values for
 * `requestStream`.
 */
export type Handler<Payload> = (message: HandlerInput<Payload>) => unknown

/** Options that all ways of sending share. */
export interface DeliveryOptions {
  /** The priority of the message. Urgent messages overtake others that wait to be sent. */
  readonly priority?: Priority | undefined
  /** Ends the attempt when it aborts. */
  readonly signal?: AbortSignal | undefined
  /** The `traceparent` of the span that leads to the message. The default is the active span (docs/guides/messages/traces.md). */
  readonly trace?: string | undefined
}

/** Options of a single message or request. */
export interface MessageOptions extends DeliveryOptions {
  /**
   * Set this if it does no harm when the peer handles the message twice. With the setting
   * `session.earlyData`, it can then leave with the first packet of a resumed session (0-RTT). It
   * has no effect on `at-least-once`.
   */
  readonly isRepeatable?: boolean | undefined
}

/** The way that a message, a request or a stream takes. */
export interface PathOptions {
  /**
   * `circuit` hides from others with whom you talk: the session with the peer moves to an onion route first, and stays
   * there (docs/guides/hiding/onion-routing.md). If there is no route, nothing is sent.
   */
  readonly path?: 'auto' | 'circuit' | undefined
}

/** Options for `send`, with the delivery guarantee (docs/reference/networks.md). */
export interface SendOptions extends MessageOptions {
  /**
   * `circuit` is that of `PathOptions`. `mix` sends the message as mail through mixes (docs/guides/hiding/mixnet.md), and resolves
   * when it is in the outbox, or with `at-least-once` when the peer has handled it.
   */
  readonly path?: PathOptions['path'] | 'mix'
  /**
   * `at-most-once`, the default, resolves when the session has accepted the message. The message is
   * lost if the session breaks. `at-least-once` resolves when the peer has handled the message.
   * Until then it is sent again in later sessions, in the order of the calls, so it takes no
   * `priority`. The handler runs once while both processes live.
   */
  readonly delivery?: 'at-most-once' | 'at-least-once' | undefined
  /**
   * For `at-least-once`: how long the message is tried, in ms. The default is five minutes, the
   * maximum an hour.
   */
  readonly ttlMs?: number | undefined
}

/** Options for mail, which is kept on disk until its recipient has it (docs/guides/messages/mail.md). */
export interface MailSendOptions extends MailOptions {
  /** How far the mail has to come before the promise resolves with a signed receipt. */
  readonly receipt: WantedReceipt
  readonly delivery?: undefined
}

/** An answer whose type differs from that of the request. `reply` makes one. */
export class TypedReply {
  /** The message type of the answer. */
  readonly type: string
  /** The payload of the answer, before encoding. */
  readonly payload: unknown

  constructor(type: string, payload: unknown) {
    this.type = type
    this.payload = payload
  }
}

/** Answers a request with a payload of another type. Return the result from your handler. */
export function reply<Type extends string>(type: Type, payload: PayloadOf<Type>): TypedReply {
  return new TypedReply(type, payload)
}
