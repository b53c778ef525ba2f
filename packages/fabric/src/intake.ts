// Distributes what arrives in sessions. Messages for handlers go to the dispatcher. Control
// messages, acknowledgements and datagrams go to the parts that handle them.

import { emptyBytes, type Result } from '@myelin/base'
import type { Connections, Link } from '@myelin/connections'
import { failureNumbers } from '@myelin/connections'
import type { SecurityLog } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { IncomingMessage, SessionHandlers } from '@myelin/session'
import type { RunHandlers } from '@myelin/session/bulk'
import {
  accessTypeName,
  datagramControlTypeName,
  deliveryAckTypeName,
  deliveryTypeName,
  handoverTypeName,
  internalTypes,
  introductionsTypeName,
  mailTypeName,
  publicationTypeName,
  subscriptionsTypeName,
} from '@myelin/wire'
import type { LazyDatagrams } from './datagrams/lazy-datagrams.ts'
import { decodeDeliveryAck } from './delivery/delivery-codec.ts'
import { type DeliveryReceiver, endBadSession } from './delivery/delivery-receiver.ts'
import type { DeliverySender } from './delivery/delivery-sender.ts'
import type { Dispatcher, RunRoute } from './messages/dispatcher.ts'
import { Pacer, type PacerParts } from './messages/pacer.ts'
import { isPosition, positionBytes } from './topics/position-codec.ts'
import { decodePublicationHead, decodeSubscriptions } from './topics/publication-codec.ts'
import type { Publisher } from './topics/publisher.ts'
import type { Subscriptions } from './topics/subscriptions.ts'

/** Takes a token that a peer shows in its session. */
export type TakeToken = (agent: AgentId, token: Uint8Array) => Promise<Result<unknown, string>>

/** Takes what a peer says about other agents of its swarm. */
export type TakeIntroductions = (agent: AgentId, payload: Uint8Array) => void

export interface IntakeParts extends Pick<PacerParts, 'clock' | 'held'> {
  /** Aborts when the agent closes. */
  readonly closing: AbortSignal
  readonly takeToken: TakeToken
  readonly takeIntroductions: TakeIntroductions | undefined
  readonly log: SecurityLog
  readonly dispatcher: Dispatcher
  readonly sender: DeliverySender
  readonly receiver: DeliveryReceiver
  readonly datagrams: LazyDatagrams
  readonly publisher: Pick<Publisher, 'take' | 'answerTo'>
  readonly subscriptions: Pick<Subscriptions, 'changed' | 'take' | 'routeOf' | 'stopCounting'>
  /** Takes a batch of mail and answers it; undefined if the agent has no mailbox. */
  readonly mail: ((message: IncomingMessage, link: Link) => void) | undefined
  /** Returns the connections, which are made with these handlers. */
  connections(): Connections
}

/**
 * Returns the handlers for all sessions of an agent, except for their beginning and end, which
 * `Connections` handles.
 */
export function intake(parts: IntakeParts): SessionHandlers & RunHandlers {
  const { dispatcher, sender, receiver, connections } = parts
  const pacer = new Pacer({
    ...parts,
    delayMs,
    isAnswered: ({ kind, type }) => kind === 'request' && !internalTypes.has(type),
    deliver: (message, link, isAhead) => {
      const { type } = message
      const { session, gate } = link
      if (isAhead && type === publicationTypeName) parts.subscriptions.stopCounting(link)
      if (message.served?.isCancelled) message.release()
      else if (!session.isOpen && !outlastsSession(message, link, parts)) message.release()
      else if (internalTypes.has(type)) takeInternal(message, link, parts)
      else dispatcher.dispatch(message, session.peer.agent, gate)
    },
  })
  parts.closing.addEventListener('abort', () => pacer.close())
  return {
    message: (message, session) => {
      const link = connections().links.of(session)
      if (link === undefined) message.release()
      else pacer.take(message, link)
    },
    run: (run, session) => {
      const link = connections().links.of(session)
      if (link === undefined || pacer.holdsBack(link)) return
      const route = routeOf(run.sample, link, parts)
      if (route !== undefined) dispatcher.dispatchRun(run, route, session.peer.agent, link.gate)
    },
    stream: (stream, session) => {
      const link = connections().links.of(session)
      if (link === undefined) void stream[Symbol.asyncDispose]()
      else dispatcher.dispatchStream(stream, session.peer.agent, link.gate)
    },
    drain: (session) => {
      const link = connections().links.of(session)
      if (link === undefined) return
      link.release()
      receiver.drained(session.peer.agent)
      sender.pump(session.peer.agent, link)
    },
    closed: () => {},
  }
}

function routeOf(sample: IncomingMessage, link: Link, parts: IntakeParts): RunRoute | undefined {
  if (sample.type === publicationTypeName) return parts.subscriptions.routeOf(sample, link)
  return internalTypes.has(sample.type) ? undefined : parts.dispatcher.routeOf(sample.type)
}

/** A publication counts as the message in it, and other internal types only for the general limits. */
function delayMs({ type, payload, served }: IncomingMessage, { gate }: Link): number {
  if (served?.isCancelled) return 0
  if (type !== publicationTypeName)
    return gate.delayMs(internalTypes.has(type) ? undefined : type, payload.length)
  if (isPosition(payload) && payload[1] === 0) return gate.delayMs(undefined, payload.length)
  const bytes = isPosition(payload) ? payload.subarray(positionBytes) : payload
  const head = decodePublicationHead(bytes)
  return head.ok ? gate.delayMs(head.value.type, bytes.length - head.value.bytes.length) : 0
}

/**
 * Whether a message is delivered although its session has ended in the meantime. Its sender does
 * not repeat it, and has not lost the right to it.
 */
function outlastsSession(
  message: IncomingMessage,
  link: Link,
  { connections }: IntakeParts,
): boolean {
  const { type, kind } = message
  if (connections().links.of(link.session) !== undefined) return true
  const isPlain = kind === 'message' && (type === publicationTypeName || !internalTypes.has(type))
  return isPlain && connections().isStillWelcome(link)
}

function takeInternal(message: IncomingMessage, link: Link, parts: IntakeParts): void {
  const { log, sender, receiver, datagrams, connections } = parts
  const { agent } = link.session.peer
  if (message.type === deliveryTypeName && message.kind === 'message') {
    receiver.receive(message, agent, link)
    return
  }
  if (message.type === mailTypeName && message.kind === 'request' && parts.mail !== undefined) {
    parts.mail(message, link)
    return
  }
  if (message.type === publicationTypeName && message.kind === 'message') {
    if (parts.subscriptions.take(message, link)) return
    endBadSession(link, log, 'a malformed publication')
    message.release()
    return
  }
  const isMetered = link.gate.metered(message.type, message.payload.length)
  if (isMetered && message.type === deliveryAckTypeName) {
    const ack = decodeDeliveryAck(message.payload)
    const isKnown = ack.ok && sender.acknowledged(agent, ack.value)
    if (!isKnown) endBadSession(link, log, ack.ok ? 'ack of what was not sent' : ack.fault)
  } else if (isMetered && message.type === datagramControlTypeName) {
    datagrams.message(message, link)
  } else if (isMetered && message.type === accessTypeName && message.kind === 'request') {
    void takeToken(message, link, parts)
    return
  } else if (isMetered && message.type === subscriptionsTypeName && message.kind === 'request') {
    const frame = decodeSubscriptions(message.payload)
    const isTaken =
      frame.ok &&
      parts.publisher.take(frame.value, link) &&
      answered(message, undefined, parts.publisher.answerTo(frame.value))
    if (!isTaken) endBadSession(link, log, frame.ok ? 'subscriptions that cannot be' : frame.fault)
  } else if (isMetered && message.type === introductionsTypeName && message.kind === 'message') {
    parts.takeIntroductions?.(agent, message.payload.slice())
  } else if (isMetered && isHandover(message) && !link.isLeftByPeer) {
    // If there is no room even for the answer, the peer reads nothing, and its session is given up.
    if (answered(message)) connections().leftByPeer(link)
    else endBadSession(link, log, 'a handover whose answer is not read')
  } else endBadSession(link, log, `${message.type} as a ${message.kind}, or too often`)
  message.release()
}

async function takeToken(message: IncomingMessage, link: Link, parts: IntakeParts): Promise<void> {
  const { agent } = link.session.peer
  const taken = await parts
    .takeToken(agent, message.payload)
    .catch(() => ({ ok: false, fault: 'token_not_kept' }) as const)
  // The list goes first, so that the peer can publish as soon as it has the answer.
  if (taken.ok) parts.subscriptions.changed(agent)
  if (!taken.ok) message.fail(failureNumbers.FABRIC_FORBIDDEN, taken.fault)
  else if (!answered(message, 'data'))
    endBadSession(link, parts.log, 'a token whose answer is not read')
  message.release()
}

function isHandover({ type, kind }: IncomingMessage): boolean {
  return type === handoverTypeName && kind === 'request'
}

/** A session throws if its peer takes no answer. That must not stop the session's reader. */
function answered(
  message: IncomingMessage,
  type?: string,
  payload: Uint8Array = emptyBytes,
): boolean {
  try {
    message.reply(payload, type)
    return true
  } catch {
    return false
  }
}
