// An interface to an agent with one call for all messages. It uses a session if one is possible,
// and otherwise sends the message as mail, which travels over relays and bundles. Features add
// further members.

import { randomUUID } from 'node:crypto'
import type { AdapterOf, BuiltInFeature, NodeAgent } from '@myelin/agent'
import { runnerOf } from '@myelin/agent'
import { MyelinError } from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { timeoutSignal } from '@myelin/base/system'
import type { PeerTarget } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { mailPriorities } from '@myelin/mail'
import type { Priority } from '@myelin/session'
import { checks, schemaType } from '@myelin/wire'

export interface FabricMessage {
  /** The type in the application's own words, such as `twin.message` or `tutor.message`. */
  readonly messageType: string
  readonly payload: Uint8Array
  readonly metadata?: Record<string, string>
}

export interface FabricResponse {
  readonly requestId: string
  /** `rpc` means that the peer has answered, and `mail` that it will receive the message. */
  readonly transport: 'rpc' | 'mail'
  /** The result of the handler, if it has answered. */
  readonly payload: Uint8Array | undefined
}

export interface FabricDeliveryOptions {
  /** `auto`, the default, uses a session, or mail if no session is possible. */
  readonly transport?: 'auto' | 'rpc' | 'mail'
  readonly priority?: Priority
  /** The time limit for an answer, or for the receipt of a mail (default 60 s). */
  readonly timeoutMs?: number
  /** For mail: resolve when a handler has the message, instead of when it is on this agent's disk. */
  readonly isConfirmed?: boolean
}

export type FabricHandler = (
  message: Required<FabricMessage> & { readonly id: string; readonly from: AgentId },
) => Uint8Array | undefined | Promise<Uint8Array | undefined>

const typeName = 'fabric-message'
const [nameBytesMax, detailBytesMax, metadataMax] = [128, 4096, 64]
const timeoutMsDefault = 60_000

interface Envelope extends Required<FabricMessage> {
  readonly id: string
}

const envelopeType = schemaType<Envelope>({
  name: typeName,
  resource: ({ messageType }) => `fabric/${messageType}`,
  schema: {
    id: checks.text(nameBytesMax),
    messageType: checks.text(nameBytesMax),
    payload: checks.bytes(),
    metadata: checks.mapOf(checks.text(detailBytesMax), metadataMax, nameBytesMax),
  },
})

export interface AgentFabric extends AdapterOf<BuiltInFeature> {}

const fabricDeliveryRules: OptionRules<FabricDeliveryOptions> = {
  transport: is.oneOf('auto', 'mail', 'rpc'),
  priority: is.oneOf(...mailPriorities),
  timeoutMs: is.number,
  isConfirmed: is.flag,
}

// biome-ignore lint/suspicious/noUnsafeDeclarationMerging: the constructor adds the members of the features.
export class AgentFabric {
  readonly agent: NodeAgent
  readonly #handlers = new Map<string, FabricHandler>()

  /** Runs once for each agent. */
  constructor(agent: NodeAgent) {
    this.agent = agent
    runnerOf(agent).adapt(this)
    agent.types.register(envelopeType)
    agent.handle<Envelope>(typeName, async ({ payload, from }) => {
      const handler = this.#handlers.get(payload.messageType)
      if (handler === undefined)
        throw new TypeError(`there is no handler for ${payload.messageType}; add one first`)
      const answer = (await handler({ ...payload, from })) ?? new Uint8Array()
      return { ...payload, payload: answer, metadata: {} }
    })
  }

  get nodeId(): AgentId {
    return this.agent.id
  }

  handle(messageType: string, handler: FabricHandler): Disposable {
    this.#handlers.set(messageType, handler)
    return { [Symbol.dispose]: () => void this.#handlers.delete(messageType) }
  }

  async sendMessage(
    to: PeerTarget,
    message: FabricMessage,
    options: FabricDeliveryOptions = {},
  ): Promise<FabricResponse> {
    checkOptions('sendMessage', options, fabricDeliveryRules)
    const { transport = 'auto', timeoutMs = timeoutMsDefault, priority = 'normal' } = options
    const envelope = { metadata: {}, ...message, id: randomUUID() }
    const signal = timeoutSignal(timeoutMs)
    if (transport === 'rpc' || (transport === 'auto' && (await this.#reaches(to, signal)))) {
      const answer = await this.agent.request(to, typeName, envelope, { timeoutMs, priority })
      const { payload } = answer.payload as Envelope
      return { requestId: envelope.id, transport: 'rpc', payload }
    }
    const mail =
      options.isConfirmed === true
        ? this.agent.send(to, typeName, envelope, { receipt: 'read', priority, signal })
        : this.agent.send(to, typeName, envelope, { receipt: 'none', priority })
    await mail
    return { requestId: envelope.id, transport: 'mail', payload: undefined }
  }

  /** Returns false if no session is possible at the moment. Throws errors that waiting does not solve. */
  async #reaches(to: PeerTarget, signal: AbortSignal): Promise<boolean> {
    try {
      await this.agent.connect(to, { signal })
      return true
    } catch (error) {
      if (error instanceof MyelinError && error.kind === 'recoverable') return false
      throw error
    }
  }

  /** The round-trip time in milliseconds. */
  ping(to: PeerTarget): Promise<number> {
    return this.agent.sessions.ping(to)
  }
}
