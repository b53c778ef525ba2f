// The agent as one program at the door has it. This is the only place that checks the rights of a
// program: the operations of the door get this object and never the agent behind it. Payloads are
// bytes here, so no type is registered or decoded before it has been allowed.
//
// Rights can be narrowed at any time. So they are checked when something begins and again when
// something crosses the door, and what stays open can be asked whether it is still allowed.

import type {
  MailSendOptions,
  PathOptions,
  Publication,
  PublishOptions,
  PublishOutcome,
  Received,
  SendOptions,
  TopicGap,
} from '@myelin/fabric'
import { FabricError, reply } from '@myelin/fabric'
import { failureNumbers } from '@myelin/fabric/lone-session'
import type { AnyFeature, DoorOperation } from '@myelin/feature'
import type { Receipt } from '@myelin/mail'
import { isFeatureType } from '@myelin/wire'
import { type DoorAgent, requireMesh } from '../protocol/door-agent.ts'
import { forbidden, misuse } from '../protocol/door-faults.ts'
import type { MeshOptions, PoolOptions } from '../protocol/door-options.ts'
import { AccessChecks, type AccessParts, plainType } from './access-checks.ts'
import type { DoorLimits, DoorRights } from './door-rights.ts'
import { payloadBytes, payloadValue } from './payloads.ts'
import type {
  Arrival,
  ArrivedMail,
  ArrivedMessage,
  Channel,
  Parcel,
  Permitted,
  PermittedAnswer,
  PermittedOperation,
  PermittedStream,
} from './permitted.ts'
import type { AskedCall, PermittedMethod } from './permitted-method.ts'
import type { SharedTypes, Sharing } from './shared-types.ts'

export interface NarrowedAgentParts extends AccessParts {
  readonly agent: DoorAgent
  readonly shared: Pick<SharedTypes, 'add'>
  readonly runner: {
    readonly features: readonly AnyFeature[]
    open(feature: AnyFeature): Promise<object>
  }
  /** Throws if the program may not make the call. */
  method(asked: AskedCall, connection: AbortSignal): PermittedMethod
}

type RequestOptions = Parameters<DoorAgent['request']>[3] & PoolOptions

export class NarrowedAgent {
  readonly #agent: DoorAgent
  readonly #parts: NarrowedAgentParts
  readonly #rights: DoorRights
  readonly #checks: AccessChecks

  constructor(parts: NarrowedAgentParts) {
    this.#parts = parts
    this.#agent = parts.agent
    this.#rights = parts.rights
    this.#checks = new AccessChecks(parts)
  }

  get self(): Pick<DoorAgent, 'id' | 'name' | 'addresses'> {
    const { id, name, addresses } = this.#agent
    return { id, name, addresses: this.#rights.shown(addresses) }
  }

  /** Takes rights away. Afterwards, `check` everything that is open. */
  narrow({ types, peers }: DoorLimits): void {
    const named = peers?.map((peer) => this.#parts.targets.named(peer))
    this.#rights.narrow(types, named)
  }

  // ── Sending ────────────────────────────────────────────────────────────────────────────────────────────

  send(to: string, parcel: Parcel, options?: SendOptions): Promise<void> {
    const target = this.#checks.target(to)
    return this.#agent.send(target, parcel.type, this.#checks.decode(parcel), options)
  }

  mail(to: string, parcel: Parcel, options: MailSendOptions): Promise<Receipt | undefined> {
    const target = this.#checks.target(to)
    const { idempotencyKey: key } = options
    // A key names a mail to one peer. A limited program must reach only mail that it could have sent.
    const isApart = key !== undefined && this.#rights.isNarrowed
    const idempotencyKey = isApart ? `limited program ${parcel.type} ${key}` : key
    return this.#agent.send(target, parcel.type, this.#checks.decode(parcel), {
      ...options,
      idempotencyKey,
    })
  }

  /** Begins messages of one type to one peer, which are sent together. Send them in the same turn. */
  batch(to: string, type: string): { add(payload: Uint8Array): void; send(): Promise<void> } {
    const target = this.#checks.target(to)
    this.#checks.requireType(type)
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
        ? this.#agent.request(this.#checks.target(to), type, this.#checks.decode(parcel), options)
        : requireMesh(this.#agent).anycast(topic, type, this.#checks.decode(parcel), {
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
      const values = requireMesh(this.#agent).anycastStream(
        topic,
        type,
        this.#checks.decode(parcel),
        pool,
      )
      return { values, read, check: () => this.#checks.requirePublication(topic, type) }
    }
    const target = this.#checks.target(to)
    return {
      values: this.#agent.requestStream(target, parcel.type, this.#checks.decode(parcel), options),
      read,
      check: () => this.#checks.require(this.#checks.idOf(target), parcel.type),
    }
  }

  #readAnswer(askedType: string, answer: Received): Arrival {
    const { from, type } = answer
    const payload = payloadBytes(this.#agent, type, answer.payload)
    const isConfirmation = type === plainType && payload.length === 0
    const check = () => this.#checks.require(from, isConfirmation ? askedType : type)
    check()
    return { from, type, payload, check, sent: answer }
  }

  async publish(topic: string, parcel: Parcel, options: PublishOptions): Promise<PublishOutcome> {
    const { type, payload } = parcel
    this.#checks.requirePublication(topic, type)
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
    this.#checks.requirePublication(topic, type)
    if (this.#rights.limitsPeers) throw forbidden('publish to the whole mesh')
    const value = payloadValue(this.#agent, type, payload)
    const recipients = await requireMesh(this.#agent).publish(topic, value, type)
    if (recipients > 0 || !isNeeded) return recipients
    const message = `no member of the mesh subscribes to "${topic}"; wait for one, or set ifUnheard`
    throw new FabricError('FABRIC_NO_SUBSCRIBER', message, { kind: 'recoverable' })
  }

  /** A request goes to a peer, or as an anycast to a topic. */
  #requireDestination(
    to: string,
    type: string,
    { topic, balance, key, path }: RequestOptions,
  ): void {
    if (topic === undefined) {
      if ((balance ?? key) !== undefined) throw misuse('the options balance and key need a topic')
    } else if (path !== undefined) throw misuse('a request to a topic takes no path')
    else if (to !== '')
      throw misuse('a request goes to a peer or to a topic; leave out one of them')
    else this.#checks.requirePublication(topic, type)
  }

  async stream(to: string, type: string, options: PathOptions): Promise<PermittedStream> {
    const target = this.#checks.target(to)
    this.#checks.register(type)
    const stream = await this.#agent.stream(target, type, options)
    const peer = this.#checks.idOf(target)
    return { stream, peer, check: () => this.#checks.require(peer, type) }
  }

  // ── Receiving ──────────────────────────────────────────────────────────────────────────────────────────

  handle(type: string, sharing: Sharing, take: (message: ArrivedMessage) => unknown): Channel {
    const { shared } = this.#parts
    this.#checks.register(type)
    const registration = shared.add(type, {
      ...sharing,
      takes: this.#rights.allowsPeer,
      handle: (input) => {
        const { from, payload, kind, isAwaited = false } = input
        const check = () => this.#checks.require(from, type)
        return take({
          from,
          type,
          payload: payloadBytes(this.#agent, type, payload),
          isRequest: kind === 'request',
          isAwaited,
          input,
          sent: input,
          check,
          reply: (answer) => {
            check()
            return reply(answer.type, this.#checks.decode(answer))
          },
        })
      },
    })
    return channel(registration, () => this.#checks.requireType(type))
  }

  handleStream(type: string, take: (stream: PermittedStream) => unknown): Channel {
    this.#checks.register(type)
    const registration = this.#agent.handleStream(type, (stream, peer) => {
      if (this.#rights.allowsPeer(peer))
        return take({ stream, peer, check: () => this.#checks.require(peer, type) })
      stream.reset(failureNumbers.FABRIC_NO_HANDLER)
      stream.stop(failureNumbers.FABRIC_NO_HANDLER)
      return undefined
    })
    return channel(registration, () => this.#checks.requireType(type))
  }

  subscribe(
    pattern: string,
    take: (publication: Arrival, sent: Publication) => unknown,
    {
      isMesh,
      serves,
      onGap,
    }: MeshOptions & {
      readonly onGap?: ((gap: TopicGap, source: Permitted) => unknown) | undefined
    } = {},
  ): Channel & { readonly ready?: Promise<void> } {
    const check = () => this.#checks.requirePublication(pattern, serves ?? plainType)
    check()
    if (serves !== undefined) {
      this.#checks.register(serves)
      return channel(
        requireMesh(this.#agent).subscribe(pattern, () => {}, { serves }),
        check,
      )
    }
    const handle = (sent: Publication) => {
      const { from, topic, type, payload } = sent
      if (!this.#rights.allowsPeer(from) || !this.#checks.allowsPublication(topic, type))
        return undefined
      const check = () => {
        this.#checks.requirePeer(from)
        this.#checks.requirePublication(topic, type)
      }
      return take(
        { from, type, payload: payloadBytes(this.#agent, type, payload), check, sent },
        sent,
      )
    }
    const tell = (gap: TopicGap) => {
      const { from, topic } = gap
      if (!this.#rights.allowsPeer(from) || !this.#checks.allowsPublication(topic, plainType))
        return
      onGap?.(gap, { check: () => this.#checks.requirePeer(from) })
    }
    const options = { onGap: onGap && tell }
    if (isMesh) return channel(requireMesh(this.#agent).subscribe(pattern, handle, options), check)
    const subscription = this.#agent.topics.subscribe(pattern, handle, options)
    return { ...channel(subscription, check), ready: subscription.ready }
  }

  /** Mail of other peers stays in the inbox, and nothing is said to its senders. */
  inbox(
    types: readonly string[] | undefined,
    attemptsMax?: number,
  ): Channel & { next(signal?: AbortSignal): Promise<ArrivedMail | undefined> } {
    const check = () => {
      if (types === undefined) this.#checks.requireWhole('read mail of all types; name some')
      else for (const type of types) this.#checks.requireType(type)
    }
    check()
    this.#agent.mail.box.requireUndamaged()
    const reader = this.#agent.mail.inbox({ types, attemptsMax, from: this.#rights.allowsPeer })
    const next = async (signal?: AbortSignal): Promise<ArrivedMail | undefined> => {
      let mail = await reader.next({ signal })
      // Mail for a feature that is not loaded is not confirmed, so it returns to the inbox.
      while (mail !== undefined && isFeatureType(this.#agent.types, mail.type))
        mail = await reader.next({ signal })
      if (mail === undefined) return undefined
      const { from, type } = mail
      const payload = payloadBytes(this.#agent, type, mail.payload)
      return { from, type, payload, mail, check: () => this.#checks.require(from, type) }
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
      const check = () => this.#checks.requireWhole(operation.purpose)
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

  /** The method that a frame asks for. */
  method(asked: AskedCall, connection: AbortSignal): PermittedMethod {
    return this.#parts.method(asked, connection)
  }
}

function channel(registration: Disposable, check: () => void): Channel {
  return { check, [Symbol.dispose]: () => registration[Symbol.dispose]() }
}
