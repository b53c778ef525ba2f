// The agent as one program at the door has it. This is the only place that checks the rights of a
// program: the operations of the door get this object and never the agent behind it. Payloads are
// bytes here, so no type is registered or decoded before it has been allowed.
//
// Rights can be narrowed at any time. So they are checked when something begins and again when
// something crosses the door, and what stays open can be asked whether it is still allowed.

import type {
  HandlerInput,
  MailSendOptions,
  Publication,
  PublishOptions,
  PublishOutcome,
  Receipt,
  Received,
  SendOptions,
  TakenMail,
} from '@myelin/fabric'
import { FabricError, reply } from '@myelin/fabric'
import { failureNumbers } from '@myelin/fabric/lone-session'
import { type AnyFeature, type DoorOperation, registerBytes } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { SessionStream } from '@myelin/session'
import { featureTypeProblem, isFeatureType } from '@myelin/wire'
import type { NodeAgent } from '../agent/node-agent.ts'
import { requireMesh } from '../mesh/require-mesh.ts'
import type { AskedCall, PermittedMethod } from './door-calls.ts'
import { forbidden, misuse } from './door-faults.ts'
import type { MeshOptions, PoolOptions } from './door-options.ts'
import type { DoorLimits, DoorRights } from './door-rights.ts'
import { payloadBytes, payloadValue } from './payloads.ts'
import type { SharedTypes } from './shared-types.ts'
import type { Targets } from './targets.ts'

/** The members that a door uses. An agent inside an app has them, too. */
export type DoorAgent = Pick<
  NodeAgent,
  'id' | 'name' | 'addresses' | 'types' | 'mail' | 'topics' | 'mesh' | Sending | 'handleStream'
>
type Sending = 'send' | 'sendMany' | 'request' | 'requestStream' | 'stream'

export interface NarrowedAgentParts {
  readonly agent: DoorAgent
  readonly shared: SharedTypes
  readonly rights: DoorRights
  readonly targets: Pick<Targets, 'find' | 'identify' | 'named'> &
    Partial<Pick<Targets, 'isPending'>>
  readonly runner: {
    readonly features: readonly AnyFeature[]
    open(feature: AnyFeature): Promise<object>
  }
  /** Throws if the program may not make the call. */
  method(asked: AskedCall, connection: AbortSignal): PermittedMethod
}

/** Something that was allowed when it began. */
export interface Permitted {
  /** Throws `NODE_DOOR_FORBIDDEN` if the rights of the program do not allow it any more. */
  check(): void
}

export interface Parcel {
  readonly type: string
  readonly payload: Uint8Array
}

/** What a peer has sent. */
export interface Arrival extends Parcel, Permitted {
  readonly from: AgentId
}

export interface ArrivedMessage extends Arrival {
  readonly isRequest: boolean
  readonly isAwaited: boolean
  readonly input: Pick<HandlerInput, 'signal' | 'deadlineMs' | 'isStreamed'>
  /** Makes the result of a handler from the answer of the program. */
  reply(answer: Parcel): unknown
}

export interface ArrivedMail extends Arrival {
  readonly mail: Omit<TakenMail, 'payload'>
}

export interface PermittedStream extends Permitted {
  readonly stream: SessionStream
  readonly peer: AgentId
}

export interface PermittedAnswer extends Permitted {
  readonly values: AsyncIterable<Received>
  /** Checks one of the values, and encodes it. */
  read(value: Received): Arrival
}

export type Channel = Permitted & Disposable

/** An operation that a feature has declared. */
export interface PermittedOperation {
  readonly operation: DoorOperation<object>
  /** Opens the feature, and calls `work` in the turn in which the right was checked. */
  use<Value>(
    work: (running: object, permitted: Permitted) => Value | Promise<Value>,
  ): Promise<Value>
}

type RequestOptions = Parameters<NodeAgent['request']>[3] & PoolOptions

/** The type of plain bytes. A topic that is allowed can always carry it. */
const plainType = 'data'

export class NarrowedAgent {
  readonly #agent: DoorAgent
  readonly #parts: NarrowedAgentParts
  readonly #rights: DoorRights
  readonly #targets: NarrowedAgentParts['targets']

  constructor(parts: NarrowedAgentParts) {
    this.#parts = parts
    this.#agent = parts.agent
    this.#rights = parts.rights
    this.#targets = parts.targets
  }

  get self(): Pick<NodeAgent, 'id' | 'name' | 'addresses'> {
    const { id, name, addresses } = this.#agent
    return { id, name, addresses: this.#rights.shown(addresses) }
  }

  /** Takes rights away. Afterwards, `check` everything that is open. */
  narrow({ types, peers }: DoorLimits): void {
    const named = peers?.map((peer) => this.#targets.named(peer))
    this.#rights.narrow(types, named)
  }

  // ── Sending ────────────────────────────────────────────────────────────────────────────────────────────

  send(to: string, parcel: Parcel, options?: SendOptions): Promise<void> {
    const target = this.#target(to)
    return this.#agent.send(target, parcel.type, this.#decode(parcel), options)
  }

  mail(to: string, parcel: Parcel, options: MailSendOptions): Promise<Receipt | undefined> {
    const target = this.#target(to)
    const { idempotencyKey: key } = options
    // A key names a mail to one peer. A limited program must reach only mail that it could have sent.
    const isApart = key !== undefined && this.#rights.isNarrowed
    const idempotencyKey = isApart ? `limited program ${parcel.type} ${key}` : key
    return this.#agent.send(target, parcel.type, this.#decode(parcel), {
      ...options,
      idempotencyKey,
    })
  }

  /** Begins messages of one type to one peer, which are sent together. Send them in the same turn. */
  batch(to: string, type: string): { add(payload: Uint8Array): void; send(): Promise<void> } {
    const target = this.#target(to)
    this.#useType(type)
    const values: unknown[] = []
    return {
      add: (payload) => void values.push(payloadValue(this.#agent, type, payload)),
      send: async () => await this.#agent.sendMany(target, type, values),
    }
  }

  async request(to: string, parcel: Parcel, options: RequestOptions): Promise<Arrival> {
    const { type } = parcel
    const { topic, ...rest } = options
    this.#requireDestination(to, type, options)
    const answer =
      topic === undefined
        ? this.#agent.request(this.#target(to), type, this.#decode(parcel), options)
        : requireMesh(this.#agent).anycast(topic, type, this.#decode(parcel), {
            ...rest,
            isFor: this.#rights.allowsPeer,
          })
    return this.#readAnswer(type, await answer)
  }

  requestStream(to: string, parcel: Parcel, options: RequestOptions): PermittedAnswer {
    const { type } = parcel
    const read = (value: Received) => this.#readAnswer(type, value)
    const { topic, ...rest } = options
    this.#requireDestination(to, type, options)
    if (topic !== undefined) {
      const pool = { ...rest, isFor: this.#rights.allowsPeer }
      const values = requireMesh(this.#agent).anycastStream(topic, type, this.#decode(parcel), pool)
      return { values, read, check: () => this.#requirePublication(topic, type) }
    }
    const target = this.#target(to)
    return {
      values: this.#agent.requestStream(target, parcel.type, this.#decode(parcel), options),
      read,
      check: () => this.#require(this.#idOf(target), parcel.type),
    }
  }

  #readAnswer(askedType: string, answer: Received): Arrival {
    const { from, type } = answer
    const payload = payloadBytes(this.#agent, type, answer.payload)
    const isConfirmation = type === plainType && payload.length === 0
    const check = () => this.#require(from, isConfirmation ? askedType : type)
    check()
    return { from, type, payload, check }
  }

  async publish(topic: string, parcel: Parcel, options: PublishOptions): Promise<PublishOutcome> {
    const { type, payload } = parcel
    this.#reclaim(type)
    this.#requirePublication(topic, type)
    const value = payloadValue(this.#agent, type, payload) as Uint8Array
    const isFor = this.#rights.limitsPeers ? this.#rights.allowsPeer : undefined
    return await this.#agent.topics.publish(topic, value, { ...options, type, isFor })
  }

  /** Returns the number of direct recipients. Members forward it, so it cannot be kept to some peers. */
  async publishToMesh(
    topic: string,
    { type, payload }: Parcel,
    isNeeded: boolean,
  ): Promise<number> {
    this.#reclaim(type)
    this.#requirePublication(topic, type)
    if (this.#rights.limitsPeers) throw forbidden('publish to the whole mesh')
    const value = payloadValue(this.#agent, type, payload)
    const recipients = await requireMesh(this.#agent).publish(topic, value, type)
    if (recipients > 0 || !isNeeded) return recipients
    const message = `no member of the mesh subscribes to "${topic}"; wait for one, or set ifUnheard`
    throw new FabricError('FABRIC_NO_SUBSCRIBER', message, { kind: 'recoverable' })
  }

  /** A request goes to a peer, or as an anycast to a topic. */
  #requireDestination(to: string, type: string, { topic, balance, key }: PoolOptions): void {
    this.#reclaim(type)
    if (topic === undefined) {
      if ((balance ?? key) !== undefined) throw misuse('the options balance and key need a topic')
    } else if (to !== '')
      throw misuse('a request goes to a peer or to a topic; leave out one of them')
    else this.#requirePublication(topic, type)
  }

  async stream(to: string, type: string): Promise<PermittedStream> {
    const target = this.#target(to)
    this.#register(type)
    const stream = await this.#agent.stream(target, type)
    const peer = this.#idOf(target)
    return { stream, peer, check: () => this.#require(peer, type) }
  }

  // ── Receiving ──────────────────────────────────────────────────────────────────────────────────────────

  handle(type: string, isShared: boolean, take: (message: ArrivedMessage) => unknown): Channel {
    const { shared } = this.#parts
    this.#register(type)
    const registration = shared.add(type, {
      isShared,
      takes: this.#rights.allowsPeer,
      handle: (input) => {
        const { from, payload, kind, isAwaited = false } = input
        const check = () => this.#require(from, type)
        return take({
          from,
          type,
          payload: payloadBytes(this.#agent, type, payload),
          isRequest: kind === 'request',
          isAwaited,
          input,
          check,
          reply: (answer) => {
            check()
            return reply(answer.type, this.#decode(answer))
          },
        })
      },
    })
    return channel(registration, () => this.#requireType(type))
  }

  handleStream(type: string, take: (stream: PermittedStream) => unknown): Channel {
    this.#register(type)
    const registration = this.#agent.handleStream(type, (stream, peer) => {
      if (this.#rights.allowsPeer(peer))
        return take({ stream, peer, check: () => this.#require(peer, type) })
      stream.reset(failureNumbers.FABRIC_NO_HANDLER)
      stream.stop(failureNumbers.FABRIC_NO_HANDLER)
      return undefined
    })
    return channel(registration, () => this.#requireType(type))
  }

  subscribe(
    pattern: string,
    take: (publication: Arrival, topic: string) => unknown,
    { isMesh, serves }: MeshOptions = {},
  ): Channel & { readonly ready?: Promise<void> } {
    if (serves !== undefined) this.#reclaim(serves)
    const check = () => this.#requirePublication(pattern, serves ?? plainType)
    check()
    if (serves !== undefined) {
      this.#register(serves)
      return channel(
        requireMesh(this.#agent).subscribe(pattern, () => {}, { serves }),
        check,
      )
    }
    const handle = ({ from, topic, type, payload }: Publication) => {
      if (!this.#rights.allowsPeer(from) || !this.#allowsPublication(topic, type)) return undefined
      const check = () => {
        this.#requirePeer(from)
        this.#requirePublication(topic, type)
      }
      return take({ from, type, payload: payloadBytes(this.#agent, type, payload), check }, topic)
    }
    if (isMesh) return channel(requireMesh(this.#agent).subscribe(pattern, handle), check)
    const subscription = this.#agent.topics.subscribe(pattern, handle)
    return { ...channel(subscription, check), ready: subscription.ready }
  }

  /** Mail of other peers stays in the inbox, and nothing is said to its senders. */
  inbox(
    types: readonly string[] | undefined,
  ): Channel & { next(): Promise<ArrivedMail | undefined> } {
    const check = () => {
      if (types === undefined) this.#requireWhole('read mail of all types; name some')
      else for (const type of types) this.#useType(type)
    }
    check()
    const reader = this.#agent.mail.inbox({ types, from: this.#rights.allowsPeer })
    const next = async (): Promise<ArrivedMail | undefined> => {
      let mail = await reader.next()
      // Mail for a feature that is not loaded is not confirmed, so it returns to the inbox.
      while (mail !== undefined && isFeatureType(this.#agent.types, mail.type))
        mail = await reader.next()
      if (mail === undefined) return undefined
      const { from, type } = mail
      const payload = payloadBytes(this.#agent, type, mail.payload)
      return { from, type, payload, mail, check: () => this.#require(from, type) }
    }
    return { ...channel(reader, check), next }
  }

  // ── The whole agent ────────────────────────────────────────────────────────────────────────────────────

  /** The first operation of a feature that `matches`. */
  declared(matches: (operation: DoorOperation<object>) => boolean): PermittedOperation | undefined {
    const { runner } = this.#parts
    for (const feature of runner.features) {
      const operation = feature.doorOperations?.find(matches)
      if (operation === undefined) continue
      const check = () => this.#requireWhole(operation.purpose)
      return {
        operation,
        use: async (work) => {
          check()
          const running = await runner.open(feature)
          check()
          return await work(running, { check })
        },
      }
    }
    return undefined
  }

  /** The method of the control socket that a frame asks for. */
  method(asked: AskedCall, connection: AbortSignal): PermittedMethod {
    return this.#parts.method(asked, connection)
  }

  // ── Checks ─────────────────────────────────────────────────────────────────────────────────────────────

  /** A program that is limited to some peers learns nothing about others, not even from an error. */
  #target(written: string): string {
    if (this.#rights.limitsPeers) this.#requirePeer(this.#targets.identify(written))
    // The agent waits for such a name, and keeps the order of the calls.
    else if (this.#targets.isPending?.(written)) return written
    const target = this.#targets.find(written)
    this.#requirePeer(target)
    return target
  }

  /** A name that stands for nobody matches no agent that the rights name. */
  #idOf(target: string): AgentId {
    try {
      return this.#targets.named(target)
    } catch {
      return target as AgentId
    }
  }

  #decode({ type, payload }: Parcel): unknown {
    this.#useType(type)
    return payloadValue(this.#agent, type, payload)
  }

  #register(type: string): void {
    this.#useType(type)
    registerBytes(this.#agent, type)
  }

  /** For a type that the program has named itself. A peer must not be able to turn a feature off. */
  #useType(type: string): void {
    this.#reclaim(type)
    this.#requireType(type)
  }

  #reclaim(type: string): void {
    if (this.#rights.isOwner) this.#agent.types.reclaim?.(type, 'client')
  }

  #require(peer: AgentId, type: string): void {
    this.#requirePeer(peer)
    this.#requireType(type)
  }

  #requirePeer(peer: AgentId | undefined): void {
    if (peer === undefined || !this.#rights.allowsPeer(peer)) throw forbidden('talk to that peer')
  }

  #requireType(type: string): void {
    if (isFeatureType(this.#agent.types, type))
      throw forbidden(`do that: ${featureTypeProblem(type)}`)
    if (!this.#rights.allowsType(type)) throw forbidden(`use the type "${type}"`)
  }

  #allowsPublication(topic: string, type: string): boolean {
    if (isFeatureType(this.#agent.types, type)) return false
    return this.#rights.allowsType(topic) && (type === plainType || this.#rights.allowsType(type))
  }

  #requirePublication(topic: string, type: string): void {
    if (!this.#allowsPublication(topic, type))
      throw forbidden(`use the topic "${topic}" with the type "${type}"`)
  }

  #requireWhole(what: string): void {
    if (this.#rights.isNarrowed) throw forbidden(what)
  }
}

function channel(registration: Disposable, check: () => void): Channel {
  return { check, [Symbol.dispose]: () => registration[Symbol.dispose]() }
}
