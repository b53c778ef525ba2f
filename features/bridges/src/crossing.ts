// The side of a bridge that belongs to Myelin. A bridge is an agent of its own: it has a name and a
// key, and peers give it a role. What that role may not do, nobody behind the bridge can do.

import { type Err, isBytes, MyelinError, ok } from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { type Agent, Refusal } from '@myelin/fabric'
import { GatewayError } from '@myelin/gateway'
import { type AgentId, readAgentId } from '@myelin/identity'
import { featureTypeProblem, isFeatureType } from '@myelin/wire'
import { asWritten, keepWritten, losesNumber } from './exact-numbers.ts'
import { answerMs, crossingMax, heldMax, passingTypesMax, promptBytesMax } from './limits.ts'

/** What a bridge uses of its agent. */
export type BridgeAgent = Pick<Agent, 'id' | 'types' | 'handle' | 'send' | 'request' | 'topics'>

/** Who has written something. */
export interface Author {
  /** The id that its session has proved. */
  readonly agent: AgentId
  /** The name that the operator gave it, or else its id. */
  readonly from: string
}

/** A message that has arrived for the other side. */
export interface Arrival extends Author {
  readonly type: string
  readonly payload: Uint8Array
  readonly isRequest: boolean
  /** Aborts when the answer to a request is not wanted any more. */
  readonly signal?: AbortSignal | undefined
}

/** Hands a message over to the other side. A request needs an answer. */
export type HandOver = (arrival: Arrival) => Promise<Uint8Array | undefined>

interface CrossingMail {
  isConnected(to: string): boolean
  /** Whether a trusted peer is away whose name is not known. */
  awaitsNames?(): boolean
  /** Whether earlier mail has not reached the peer yet. */
  waitsFor(to: string): boolean
  /** Whether earlier mail of this type may still wait in the peer's inbox. */
  isUnread?(to: string, type: string): boolean
  /** Resolves when the mail is on disk. `asksReceipt` is for a mail whose delivery would end `isUnread`. */
  send(to: string, type: string, value: unknown, asksReceipt?: boolean): Promise<unknown>
}

export interface CrossingOptions {
  readonly agent: BridgeAgent
  /** The message types that cross the bridge to the other side. */
  readonly types: readonly string[]
  /**
   * The name that you have given a peer, or an empty text. Never return the name that a peer gives
   * itself: programs would take it for the peer of that name.
   */
  readonly nameOf: (agent: AgentId) => string
  /** The peer that you have given a name. It comes before peers that give themselves that name. */
  readonly peerOf?: ((name: string) => AgentId | undefined) | undefined
  /** Takes the messages of a broker for peers that are away. Without it, they are held back. */
  readonly mail?: CrossingMail | undefined
}

const crossingRules: OptionRules<CrossingOptions> = {
  agent: is.object,
  types: is.list,
  nameOf: is.callback,
  peerOf: is.callback,
  mail: is.object,
}

export class Crossing {
  readonly #options: CrossingOptions
  /** The types that programs have made up, the one that was used last at the end. */
  readonly #passing = new Set<string>()
  /** Those who wait for one of the `crossingMax` places, in their order. */
  readonly #turns = new Set<() => void>()
  #underway = 0
  #sendingBytes = 0
  #typesRevision = -1

  constructor(options: CrossingOptions) {
    checkOptions('Crossing', options, crossingRules)
    this.#options = options
    for (const type of options.types) {
      requireFree(options.agent, type)
      this.#register(type)
    }
    this.#keepNumbers()
  }

  /** Resolves when the peer has handled the message. Rejects if a role forbids it. */
  async send(
    to: string,
    type: string,
    payload: Uint8Array,
    limits: { readonly ttlMs?: number; readonly signal?: AbortSignal } = {},
  ): Promise<void> {
    checkOptions('crossing.send', limits, { ttlMs: is.number, signal: is.signal })
    const { agent } = this.#options
    this.#sendingBytes += payload.length
    // A `ttlMs` is fixed, whereas the agent's default counts the time without progress.
    const ttl = this.#sendingBytes > promptBytesMax ? {} : { ttlMs: answerMs }
    const options = { delivery: 'at-least-once', ...ttl, ...limits } as const
    try {
      await this.#counted(() =>
        agent.send(this.#target(to), type, this.#decode(type, payload), options),
      )
    } finally {
      this.#sendingBytes -= payload.length
    }
  }

  /** Resolves when the message is stored as mail, or with false if the bridge has no `mail`. */
  async store(
    to: string,
    type: string,
    payload: Uint8Array,
    asksReceipt = false,
  ): Promise<boolean> {
    const { mail } = this.#options
    if (mail === undefined) return false
    await this.#counted(() =>
      mail.send(this.#target(to), type, this.#decode(type, payload), asksReceipt),
    )
    return true
  }

  /** Without `mail`, every peer counts as connected. */
  isConnected(to: string): boolean {
    return this.#options.mail?.isConnected(this.#target(to)) ?? true
  }

  get keepsMail(): boolean {
    return this.#options.mail !== undefined
  }

  /** Whether an unknown name may still turn out to be that of a peer. Without `mail`, it may. */
  awaitsNames(): boolean {
    return this.#options.mail?.awaitsNames?.() ?? true
  }

  hasMailFor(to: string): boolean {
    return this.#options.mail?.waitsFor(this.#target(to)) ?? false
  }

  hasUnreadMail(to: string, type: string): boolean {
    return this.#options.mail?.isUnread?.(this.#target(to), type) ?? false
  }

  /** `signal` cancels the request at its handler. */
  async request(
    to: string,
    type: string,
    payload: Uint8Array,
    signal?: AbortSignal,
  ): Promise<Uint8Array> {
    const { agent } = this.#options
    const options = { stallMs: answerMs, signal }
    this.#keepNumbers()
    const answer = await this.#counted(() =>
      agent.request(this.#target(to), type, this.#decode(type, payload), options),
    )
    return asWritten(answer.payload) ?? this.#encode(answer.type, answer.payload)
  }

  async publish(topic: string, payload: Uint8Array): Promise<void> {
    const { agent } = this.#options
    await this.#counted(() => agent.topics.publish(topic, payload, { ifUnheard: 'ignore' }))
  }

  /** Calls back for each publication under a topic, which may end in `*`. */
  subscribe(
    topic: string,
    heard: (topic: string, payload: Uint8Array, author: Author) => unknown,
  ): Disposable {
    this.#keepNumbers()
    return this.#options.agent.topics.subscribe(topic, (publication) =>
      isFeatureType(this.#options.agent.types, publication.type)
        ? undefined
        : heard(
            publication.topic,
            asWritten(publication.payload) ?? this.#encode(publication.type, publication.payload),
            this.#author(publication.from),
          ),
    )
  }

  /** Passes the messages of peers on until disposed. */
  receive(handOver: HandOver): Disposable {
    const { agent, types } = this.#options
    const open = new DisposableStack()
    for (const type of types)
      open.use(
        agent.handle(type, async ({ from, payload, kind, signal }) => {
          const isRequest = kind === 'request'
          const bytes = asWritten(payload) ?? this.#encode(type, payload)
          const answer = await handOver({
            ...this.#author(from),
            type,
            payload: bytes,
            isRequest,
            signal,
          }).catch((error: unknown) => {
            throw new Refusal(error instanceof MyelinError ? error.message : 'nobody took it there')
          })
          return isRequest && answer !== undefined ? this.#decode(type, answer) : undefined
        }),
      )
    return open
  }

  /** Answers and publications can have any type. */
  #keepNumbers(): void {
    const { types } = this.#options.agent
    if (types.revision === this.#typesRevision) return
    for (const name of ['json', ...types.names]) keepWritten(types, name)
    this.#typesRevision = types.revision
  }

  #author(agent: AgentId): Author {
    const name = this.#options.nameOf(agent)
    return { agent, from: name === '' || readAgentId(name) !== undefined ? agent : name }
  }

  #target(to: string): string {
    return (readAgentId(to) === undefined ? this.#options.peerOf?.(to) : undefined) ?? to
  }

  async #counted<Value>(work: () => Promise<Value>): Promise<Value> {
    if (this.#turns.size >= 2 * heldMax) throw bridgeError('too many messages are on their way')
    const turn = Promise.withResolvers<void>()
    if (this.#underway < crossingMax) {
      this.#underway += 1
      turn.resolve()
    } else this.#turns.add(turn.resolve)
    // Everyone waits here, so that none overtakes one whose turn has just come.
    await turn.promise
    try {
      return await work()
    } finally {
      const [next] = this.#turns
      if (next === undefined) this.#underway -= 1
      else if (this.#turns.delete(next)) next()
    }
  }

  /** Types that the agent does not know carry bytes. */
  #register(type: string) {
    const { types } = this.#options.agent
    const known = types.get(type)
    if (known !== undefined) return known
    const encode = (bytes: Uint8Array) => bytes
    return types.register<Uint8Array>({ name: type, encode, decode: ok })
  }

  /** Programs can name any type, and must not fill the registry of the agent with them. */
  #registerPassing(type: string): void {
    const { types } = this.#options.agent
    if (types.get(type) !== undefined && !this.#passing.delete(type)) return
    this.#register(type)
    this.#passing.add(type)
    const [oldest = type] = this.#passing
    if (this.#passing.size <= passingTypesMax) return
    this.#passing.delete(oldest)
    types.unregister(oldest)
  }

  #decode(type: string, payload: Uint8Array): unknown {
    requireFree(this.#options.agent, type)
    this.#registerPassing(type)
    const decoded = this.#options.agent.types.get(type)?.decode(payload) ?? ok(payload)
    if (decoded.ok) return this.#requireExact(type, payload, decoded.value)
    throw bridgeError(
      `the payload does not fit the type ${type}: ${(decoded as Err<string>).fault}`,
    )
  }

  #requireExact(type: string, payload: Uint8Array, value: unknown): unknown {
    // A type that keeps the text, or has big numbers of its own, writes them again.
    if (isBytes(value) || !losesNumber(payload, () => this.#encode(type, value))) return value
    throw bridgeError(
      `a number in the payload of ${type} cannot be kept exactly in 64-bit floating point; write it as a JSON text in double quotes, or send the type data`,
    )
  }

  #encode(type: string, value: unknown): Uint8Array {
    return this.#options.agent.types.get(type)?.encode(value) ?? (value as Uint8Array)
  }
}

function requireFree({ types }: BridgeAgent, type: string): void {
  if (isFeatureType(types, type)) throw bridgeError(featureTypeProblem(type))
}

export function bridgeError(problem: string, cause?: unknown): GatewayError {
  return new GatewayError('GATEWAY_BRIDGE', problem, { cause, kind: 'recoverable' })
}
