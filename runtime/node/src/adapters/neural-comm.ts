// A builder interface to an agent. `sendMessage` is a request, and `messageStream` yields all
// messages that arrive.

import { randomUUID } from 'node:crypto'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { CreateAgentOptions, NodeAgent, PartialConfiguration } from '@myelin/agent'
import { AsyncQueue } from '@myelin/base'
import { checkOptions, is } from '@myelin/base/options'
import type { PeerTarget, Received } from '@myelin/fabric'
import type { RequestOptions } from '@myelin/session'
import { ipcAddress } from '@myelin/transport'
import { createAgent } from '../create-agent.ts'

/** How others can connect. Only agents on this machine can, unless `listen` names another address. */
export const Transport = {
  Tcp: '/ip4/127.0.0.1/tcp/0',
  Quic: '/ip4/127.0.0.1/udp/0/quic-v1',
  WebSocket: '/ip4/127.0.0.1/tcp/0/ws',
  /** Only for datagrams. Sessions need another transport as well. */
  Udp: '/ip4/127.0.0.1/udp/0',
  /** A Unix socket, or a named pipe on Windows. Each access returns a new one. */
  get Ipc(): string {
    return ipcAddress(join(tmpdir(), `myelin-${randomUUID()}`))
  },
} as const

/** The cipher of sessions. By default, the fastest that both sides support is used. */
export const Encryption = {
  ChaCha20Poly1305: 'chacha20-poly1305',
  Aes256Gcm: 'aes-256-gcm',
} as const

/**
 * How peers are found. All methods except `Static` find agents with the same mesh key, which is the
 * user's own by default.
 */
export const DiscoveryMethod = { Static: 'static', MDns: 'mdns', Dht: 'dht' } as const

export const MessageType = {
  TaskAssignment: 'task-assignment',
  StatusUpdate: 'status-update',
  NeuralUpdate: 'neural-update',
  Coordination: 'coordination',
  Discovery: 'discovery',
  Heartbeat: 'heartbeat',
  Data: 'data',
} as const

/** Messages that wait for the reader of a stream. Their senders get no credit for them. */
const unreadMax = 65_536

export interface StreamMessage extends Received {
  readonly messageType: string
  /** Answers a request. A request without an answer is confirmed when the next message is read. */
  reply(payload: unknown): void
}

export class NeuralCommBuilder {
  #options: CreateAgentOptions = {}

  /** One or several addresses, each with a listener. */
  transport(...addresses: readonly string[]): this {
    return this.#with({ listen: addresses.length === 0 ? [Transport.Tcp] : [...addresses] })
  }

  encryption(cipher: (typeof Encryption)[keyof typeof Encryption] = 'chacha20-poly1305'): this {
    return this.#with({ session: { ...this.#options.session, ciphers: [cipher] } })
  }

  /** `peers` are known from the start. Their addresses end in `/p2p/<agent id>`. */
  discovery(
    method: (typeof DiscoveryMethod)[keyof typeof DiscoveryMethod] = 'static',
    peers: readonly string[] = [],
  ): this {
    if (method === 'static') return this.#with({ peers: [...peers] })
    const mesh = { ...this.#options.mesh, isOn: true, admission: 'accept' } as const
    // The distributed hash table belongs to libp2p.
    if (method === 'dht') this.#with({ libp2p: { ...this.#options.libp2p, isOn: true } })
    return this.#with({ peers: [...peers], mesh, discovery: { use: ['static', method, 'gossip'] } })
  }

  /** The maximum number of sessions (default 1,000). */
  maxConnections(sessionsMax = 1000): this {
    const { handshakesPendingMax = 256 } = this.#options.limits ?? {}
    const limits: PartialConfiguration['limits'] = {
      ...this.#options.limits,
      sessionsMax,
      handshakesPendingMax: Math.min(handshakesPendingMax, sessionsMax),
    }
    return this.#with({ limits })
  }

  /** All other options of an agent. */
  options(options: CreateAgentOptions): this {
    return this.#with(options)
  }

  /** Throws `NODE_CONFIGURATION` with all errors at once. */
  async build(): Promise<NeuralComm> {
    return new NeuralComm(await createAgent(this.#options))
  }

  #with(options: CreateAgentOptions): this {
    this.#options = { ...this.#options, ...options }
    return this
  }
}

export class NeuralComm implements AsyncDisposable {
  readonly agent: NodeAgent

  constructor(agent: NodeAgent) {
    this.agent = agent
  }

  /** Resolves with the answer (default time limit 60 s). */
  async sendMessage(
    target: PeerTarget,
    messageType: string,
    data: unknown,
    options: RequestOptions = {},
  ): Promise<Received> {
    checkOptions('sendMessage', options, {
      timeoutMs: is.number,
      stallMs: is.number,
      signal: is.signal,
      isJoined: is.flag,
    })
    return await this.agent.request(target, messageType, data, options)
  }

  /** Yields all messages of the types in `MessageType`, or of other types. Leaving the loop ends it. */
  messageStream(
    types: readonly string[] = Object.values(MessageType),
  ): AsyncIterableIterator<StreamMessage> {
    type Item = { readonly message: StreamMessage; done(answer?: unknown): void }
    const queue = new AsyncQueue<Item>(unreadMax)
    let current: Item | undefined
    using handling = new DisposableStack()
    for (const type of types) {
      const handler = (received: Received) => {
        const { promise, resolve: done } = Promise.withResolvers<unknown>()
        const message = { ...received, messageType: type, reply: done }
        if (!queue.push({ message, done }))
          throw new RangeError('the message stream is not being read, and its buffer is full')
        return promise
      }
      handling.use(this.agent.handle(type, handler))
    }
    const handlers = handling.move()
    return {
      next: async () => {
        current?.done()
        const next = await queue.next()
        if (next.done === true) return { done: true, value: undefined }
        current = next.value
        return { done: false, value: next.value.message }
      },
      return: async () => {
        current?.done()
        handlers.dispose()
        await queue.return()
        return { done: true, value: undefined }
      },
      [Symbol.asyncIterator]() {
        return this
      },
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.agent.close()
  }
}
