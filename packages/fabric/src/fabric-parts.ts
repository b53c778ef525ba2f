// Assembles the parts of an agent and connects them with each other, and shuts them down in order.

import { withDeadline } from '@myelin/base'
import type { CircuitOptions, FabricError, PoolOptions } from '@myelin/connections'
import {
  AddressBook,
  type CloseOptions,
  Connections,
  closeLinks,
  Drain,
  Hiding,
  handshakesPendingMax,
  Reception,
  sessionsMax,
  Targets,
} from '@myelin/connections'
import type { Gate, Guard, SecurityLog } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { Mailbox } from '@myelin/mail'
import {
  type Admission,
  type Candidate,
  priorities,
  type Session,
  type SessionEnvironment,
  suiteCiphers,
} from '@myelin/session'
import type { DatagramTransport, StreamTransport } from '@myelin/transport'
import { type MessageTypes, messageCreditBytes } from '@myelin/wire'
import { agentMailbox, type MailParts, takeMail } from './agent-mail.ts'
import { LazyDatagrams } from './datagrams/lazy-datagrams.ts'
import { DeliveryReceiver } from './delivery/delivery-receiver.ts'
import { DeliverySender, type OutboxOptions } from './delivery/delivery-sender.ts'
import { intake, type TakeIntroductions, type TakeToken } from './intake.ts'
import { CircuitPath } from './messages/circuit-path.ts'
import { Dispatcher } from './messages/dispatcher.ts'
import { requireAllowed } from './messages/posting.ts'
import { Shedding } from './messages/shedding.ts'
import type { MessengerParts } from './messenger.ts'
import { Gaps } from './topics/gaps.ts'
import { epochBytes } from './topics/publication-codec.ts'
import { Publisher } from './topics/publisher.ts'
import { Subscriptions } from './topics/subscriptions.ts'

/** Everything that an agent is made of. `createAgent` of `myelin` provides it. */
export interface FabricParts {
  /** The time limit of a request that has none of its own, in ms. */
  readonly requestTimeoutMs?: number | undefined
  readonly name: string
  readonly environment: SessionEnvironment
  readonly guard: Guard
  /**
   * Decides about incoming callers, as `environment.authorize` does about dialled peers. `isFull`
   * means that there is no room for another session of any peer.
   */
  admit(candidate: Candidate, isFull: boolean): Admission | Promise<Admission>
  /** Returns the rights of a recipient of mail that has no session; undefined if they are not known. */
  readonly gateOfAbsent?: ((agent: AgentId) => Gate | undefined) | undefined
  /** Whether a session that has ended would still be admitted, with the same roles. */
  readonly isStillAdmitted?: (session: Session) => boolean
  readonly takeToken: TakeToken
  readonly takeIntroductions?: TakeIntroductions
  readonly log: SecurityLog
  readonly types: MessageTypes
  /** Chooses the transport by the address. */
  readonly transport: Pick<StreamTransport, 'dial' | 'listen' | 'handles'>
  readonly sessionsMax?: number
  readonly handshakesPendingMax?: number
  readonly pool?: PoolOptions
  readonly circuits?: CircuitOptions
  readonly delivery?: OutboxOptions
  readonly mail: MailParts
  /** Without it and `useDatagrams`, the agent has no datagrams. */
  readonly datagramTransport?: DatagramTransport
  /** Size of the largest datagram to send and to accept, in bytes. */
  readonly datagramBytesMax?: number
  /** Whether the agent may use only addresses behind web sites. */
  readonly isCamouflaged?: boolean
}

export interface FabricWorks extends MessengerParts {
  readonly targets: Targets
  readonly drain: Drain
  readonly dispatcher: Dispatcher
  readonly deliverySender: DeliverySender
  readonly deliveryReceiver: DeliveryReceiver
  readonly mailbox: Mailbox
  readonly datagrams: LazyDatagrams
  readonly publisher: Publisher
  readonly subscriptions: Subscriptions
  readonly gaps: Gaps
  readonly connections: Connections
  readonly reception: Reception
  readonly circuitPath: CircuitPath
  readonly hiding: Hiding
}

/** `closing` aborts when the agent closes. */
export function assemble(parts: FabricParts, closing: AbortSignal): FabricWorks {
  const { environment, log, guard, types, pool = {}, circuits } = parts
  const known = new AddressBook()
  const hiding = new Hiding(known, parts.isCamouflaged)
  const transport = hiding.guard(parts.transport)
  const { agent: id } = environment.keys
  const { clock, random, logger, dataWindowBytes, messageBytesMax } = environment
  const shedding = new Shedding(() => connections.pool.shrink())
  const held = {
    messages: Math.ceil(dataWindowBytes / messageCreditBytes),
    bytes: dataWindowBytes + priorities.length * messageBytesMax,
  }
  const drain = new Drain(clock)
  const dispatcher = new Dispatcher({ self: id, clock, types, log, logger, shedding, held, drain })
  const deliverySender = new DeliverySender({
    clock,
    random,
    options: parts.delivery ?? {},
    link: (agent) => connections.links.get(agent),
    keep: (agent) => connections.keeper.keep(agent),
    requireAllowed,
  })
  const deliveryReceiver = new DeliveryReceiver({
    clock,
    log,
    link: (agent) => connections.links.any(agent),
    dispatch: (message, from, { gate }) => dispatcher.dispatch(message, from, gate),
  })
  const mailbox = agentMailbox({
    ...parts.mail,
    clock,
    random,
    logger,
    guard,
    log,
    types,
    drain,
    dispatcher,
    hiding,
    connections: () => connections,
  })
  const datagrams = new LazyDatagrams(
    {
      clock,
      random,
      logger,
      log,
      types,
      transport: hiding.guardDatagrams(parts.datagramTransport),
      refusalOf: (peer) => hiding.datagramFault(peer),
      bytesMax: parts.datagramBytesMax,
      suite: suiteCiphers[environment.abilities.suites[0] ?? 'chacha20-poly1305'][0],
    },
    id,
  )
  const epoch = random.fill(new Uint8Array(epochBytes))
  const publisher = new Publisher({ clock, epoch, closing, connections: () => connections })
  const gaps = new Gaps(logger)
  const subscriptions = new Subscriptions({
    clock,
    gaps,
    types,
    epoch,
    dispatcher,
    connections: () => connections,
  })
  // The parts above use these only later: nothing arrives before all of them exist.
  const connections: Connections = new Connections({
    ownAddresses: () => reception.addresses,
    known,
    hiding,
    environment,
    guard,
    isStillAdmitted: parts.isStillAdmitted,
    log,
    transport,
    pool,
    circuits,
    closing,
    handlers: intake({
      clock,
      held,
      closing,
      takeToken: parts.takeToken,
      takeIntroductions: parts.takeIntroductions,
      log,
      dispatcher,
      sender: deliverySender,
      receiver: deliveryReceiver,
      datagrams,
      publisher,
      subscriptions,
      mail: (message, link) => void takeMail(mailbox, message, link, id),
      connections: () => connections,
    }),
    changed: (agent) => {
      deliverySender.pump(agent)
      mailbox.pathsChanged(agent)
      publisher.changed(agent)
      subscriptions.changed(agent)
    },
    isNeeded: (agent) => deliverySender.hasPending(agent),
    isListening: (link) => subscriptions.isListening(link),
    sessionEnded: (link) => {
      datagrams.endpoint?.sessionEnded(link)
      publisher.sessionEnded(link)
    },
  })
  // A gain takes nothing from peers that have a session, and a mesh of thousands has many.
  const rights = guard.watch((isGain) => {
    if (isGain) return
    subscriptions.rightsChanged()
    datagrams.endpoint?.rightsChanged()
  })
  closing.addEventListener('abort', () => rights[Symbol.dispose](), { once: true })
  const reception: Reception = new Reception({
    environment,
    guard,
    admit: parts.admit,
    log,
    transport,
    links: connections.links,
    openings: connections.openings,
    closing,
    sessionsMax: parts.sessionsMax ?? sessionsMax,
    handshakesPendingMax: parts.handshakesPendingMax ?? handshakesPendingMax,
    adoption: (startedMs) => connections.adoption(startedMs),
  })
  const circuitPath = new CircuitPath({
    clock,
    link: (agent) => connections.links.get(agent),
    opened: (agent) => mailbox.pathsChanged(agent),
  })
  mailbox.addPath(circuitPath.mail)
  // A failure is reported when the reception closes.
  drain.signal.addEventListener('abort', () => reception.stopListening().catch(() => {}))
  return {
    clock,
    guard,
    types,
    shedding,
    drain,
    dispatcher,
    deliverySender,
    deliveryReceiver,
    mailbox,
    datagrams,
    publisher,
    subscriptions,
    gaps,
    connections,
    reception,
    circuitPath,
    hiding,
    targets: new Targets(id, connections, closing),
  }
}

/** Follows the drain. The handlers of features and queued messages get the rest of its time. */
export async function shutDown(
  works: FabricWorks,
  reason: FabricError,
  options: CloseOptions,
): Promise<void> {
  const { clock, types, connections, dispatcher, drain, mailbox } = works
  works.deliverySender.close(reason)
  mailbox.stop(reason)
  connections.close()
  await works.reception.close(reason)
  const endMs = clock.monotonicMs() + drain.leftMs
  const limit = { clock, timeoutMs: drain.leftMs, what: 'the drain' }
  await withDeadline(dispatcher.idle(), limit).catch(() => {})
  works.deliveryReceiver.flush()
  try {
    await mailbox.close()
  } finally {
    // Also after its store has failed: peers would go on sending their mail into these sessions.
    await works.datagrams.close()
    await closeLinks(connections.links.all(), { ...options, clock, types, endMs }).finally(() => {
      dispatcher.close()
      works.subscriptions.close()
    })
  }
}
