// The session of one program with its own agent. Both ends are in this process, and neither is one of
// the agent's connections. Because it is a real session, order, flow control, size limits, deadlines,
// cancellation and streams are those of any peer. It is opened when the program first needs it.

import type { Connections } from '@myelin/connections'
import { FabricError, Link } from '@myelin/connections'
import type { Gate } from '@myelin/guard'
import {
  acceptSession,
  dialSession,
  type IncomingMessage,
  NonceCache,
  type SessionEnvironment,
  type SessionHandlers,
  type SessionStream,
} from '@myelin/session'
import { type ByteStream, MemoryNetwork, memory } from '@myelin/transport'
import { deliveryTypeName } from '@myelin/wire'
import { decodeDeliveryAck } from '../delivery/delivery-codec.ts'
import { DeliveryReceiver } from '../delivery/delivery-receiver.ts'
import { DeliverySender } from '../delivery/delivery-sender.ts'
import type { Fabric } from '../fabric.ts'
import { type Letter, postToAudience } from '../messages/audience.ts'
import type { Deliverable } from '../messages/deliverable.ts'
import { Messenger } from '../messenger.ts'

const allow = () => 'allowed' as const
const ignore = () => {}

/** Roles and rates are for peers. The door checks the rights of programs, on both sides. */
export const openGate = {
  incoming: allow,
  outgoing: allow,
  touches: allow,
  metered: () => true,
  mayBeTold: () => true,
} as Partial<Gate> as Gate
const openGuard = { gate: () => openGate }

/** Takes what leaves the loopback. */
export interface LoopbackOutlet {
  /** Throws if no further loopback may be opened. */
  requireRoom(): void
  message(message: Deliverable): void
  stream(stream: SessionStream): void
}

export class Loopback {
  /** Sends through the loopback, whichever target a call names. */
  readonly messenger: Messenger
  readonly #fabric: Fabric
  readonly #outlet: LoopbackOutlet
  readonly #connections: Connections
  readonly #sender: DeliverySender
  readonly #receiver: DeliveryReceiver
  /** The end of the program, and that of the agent. */
  #near: Link | undefined
  #far: Link | undefined
  #opening: Promise<number> | undefined
  #isClosed = false

  constructor(fabric: Fabric, outlet: LoopbackOutlet) {
    const { parts, works } = fabric.internals
    const { clock, random } = parts.environment
    this.#fabric = fabric
    this.#outlet = outlet
    const link = () => this.#near
    this.#connections = { openLink: link, links: { get: link }, requireReachable: ignore } as never
    this.#sender = new DeliverySender({
      clock,
      random,
      options: parts.delivery ?? {},
      link,
      keep: () => new DisposableStack(),
      requireAllowed: ignore,
    })
    this.#receiver = new DeliveryReceiver({
      clock,
      log: parts.log,
      link: () => this.#far,
      dispatch: (message) => outlet.message(message),
    })
    this.messenger = new Messenger({
      ...works,
      requestTimeoutMs: parts.requestTimeoutMs,
      connections: this.#connections,
      deliverySender: this.#sender,
      // Nothing leaves the process, so there is nothing to hide.
      circuitPath: { open: async () => {} },
      targets: {
        resolve: () => fabric.id,
        other: () => fabric.id,
        whenResolved: () => this.#whenOpen(),
        through: async (_to, _options, use) => await use(this.#near ?? closed()),
      },
    })
  }

  /** Sends a message to many. It waits for a slow reader as long as for a slow peer. */
  async post(letter: Letter): Promise<void> {
    const opening = this.#whenOpen()
    if (opening !== undefined) await opening
    const { clock } = this.#fabric.internals.works
    if (this.#near === undefined) closed()
    await postToAudience({ clock, connections: this.#connections }, this.#fabric.id, letter)
  }

  /** What has been sent still arrives, and requests are cancelled. */
  async close(): Promise<void> {
    this.#isClosed = true
    await this.#opening?.catch(ignore)
    // The calls that have waited for the session use it first.
    await new Promise<void>((resolve) => this.#fabric.internals.works.clock.defer(resolve))
    this.#receiver.flush()
    await this.#near?.session.close()
    this.#sender.close(closedError())
  }

  #whenOpen(): Promise<number> | undefined {
    if (this.#near !== undefined) return undefined
    this.#opening ??= this.#open().finally(() => {
      this.#opening = undefined
    })
    return this.#opening
  }

  async #open(): Promise<number> {
    if (this.#isClosed) closed()
    this.#outlet.requireRoom()
    const { environment } = this.#fabric.internals.parts
    const { clock } = environment
    const startMs = clock.monotonicMs()
    const transport = memory({ network: new MemoryNetwork({ defer: (run) => clock.defer(run) }) })
    const accepted = Promise.withResolvers<ByteStream>()
    await using _listener = await transport.listen('/memory/loopback', accepted.resolve)
    const stream = await transport.dial('/memory/loopback')
    const [near] = await Promise.all([
      dialSession(stream, localTo(environment), { handlers: this.#nearHandlers() }),
      acceptSession(await accepted.promise, localTo(environment), {
        handlers: this.#farHandlers(),
      }),
    ])
    this.#near = new Link(near, openGuard, { handshakeMs: 0, openedMs: startMs })
    this.#sender.pump(this.#fabric.id)
    return clock.monotonicMs() - startMs
  }

  #nearHandlers(): SessionHandlers {
    const { id } = this.#fabric
    return {
      message: (message: IncomingMessage) => {
        // The other end sends nothing but acknowledgements.
        const ack = decodeDeliveryAck(message.payload)
        if (ack.ok) this.#sender.acknowledged(id, ack.value)
        message.release()
      },
      stream: (stream) => stream.stop(),
      drain: () => {
        this.#near?.release()
        this.#sender.pump(id, this.#near)
      },
      closed: () => {
        this.#near?.release()
        this.#near = undefined
      },
    }
  }

  #farHandlers(): SessionHandlers {
    const { id } = this.#fabric
    let link: Link
    return {
      opened: (session) => {
        link = new Link(session, openGuard, { handshakeMs: 0, openedMs: 0 })
        this.#far = link
      },
      message: (message) => {
        if (message.type === deliveryTypeName) this.#receiver.receive(message, id, link)
        else this.#outlet.message(message)
      },
      stream: (stream) => this.#outlet.stream(stream),
      drain: () => this.#receiver.drained(id),
      closed: () => {
        if (this.#far === link) this.#far = undefined
      },
    }
  }
}

/** The agent's limits hold. What concerns networks and the admission of peers does not. */
function localTo(environment: SessionEnvironment): SessionEnvironment {
  const {
    credentials: _certificates,
    delegated: _delegation,
    postQuantum: _binding,
    ...rest
  } = environment
  return {
    ...rest,
    isLoopback: true,
    authorize: () => ({ isAdmitted: true, roles: [] }),
    abilities: { ...environment.abilities, compressions: [], extensions: [] },
    // Each end would take the nonce of the other for a replay of its own.
    nonces: new NonceCache(2),
    resumptions: undefined,
    releases: undefined,
    bandwidth: undefined,
    heartbeatMissesMax: Number.MAX_SAFE_INTEGER,
  }
}

function closedError(): FabricError {
  return new FabricError('FABRIC_CLOSED', 'the agent is closed; create another', { kind: 'usage' })
}

function closed(): never {
  throw closedError()
}
