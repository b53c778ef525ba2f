// The datagrams of an agent, as its fabric sees them. The code of channels and groups loads when a socket is bound, a
// channel or group is asked for, or a peer asks for one.

import { describeError } from '@myelin/base'
import { FabricError, failureNumbers } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { IncomingMessage } from '@myelin/session'
import { requireType } from '../messages/posting.ts'
import type {
  DatagramChannel,
  DatagramEndpoint,
  DatagramLink,
  DatagramsParts,
  OpenDatagrams,
} from './ports.ts'

export class LazyDatagrams {
  /** Without it, as in a browser, the agent has no datagrams. */
  open: OpenDatagrams | undefined
  readonly #handlers = new Map<string, (channel: DatagramChannel) => void>()
  readonly #parts: DatagramsParts
  readonly #self: AgentId
  #loading: Promise<DatagramEndpoint> | undefined
  #endpoint: DatagramEndpoint | undefined
  #isClosed = false

  constructor(parts: Omit<DatagramsParts, 'handlers'>, self: AgentId) {
    this.#parts = { ...parts, handlers: this.#handlers }
    this.#self = self
  }

  /** Undefined until something has needed it. */
  get endpoint(): DatagramEndpoint | undefined {
    return this.#endpoint
  }

  handles(address: string): boolean {
    return this.#parts.transport?.handles(address) === true
  }

  async load(): Promise<DatagramEndpoint> {
    if (this.open === undefined) throw noDatagrams()
    this.#loading ??= this.open(this.#parts, this.#self).then(async (endpoint) => {
      if (this.#isClosed) await endpoint.close()
      this.#endpoint = endpoint
      return endpoint
    })
    return await this.#loading
  }

  handle(type: string, handler: (channel: DatagramChannel) => void): Disposable {
    if (this.open === undefined) throw noDatagrams()
    requireType(this.#parts.types, type)
    if (this.#handlers.has(type)) {
      const message = `channels for "${type}" have a handler already; dispose that handler first`
      throw new FabricError('FABRIC_HANDLER_EXISTS', message, { kind: 'usage' })
    }
    this.#handlers.set(type, handler)
    return { [Symbol.dispose]: () => void this.#handlers.delete(type) }
  }

  /** Handles a control message of a session. */
  message(message: IncomingMessage, link: DatagramLink): void {
    if (this.#endpoint !== undefined) {
      this.#endpoint.message(message, link)
      return
    }
    this.load().then(
      (endpoint) => endpoint.message(message, link),
      (error: unknown) => {
        const detail = this.open ? 'they are not available' : 'this agent is in a browser'
        this.#parts.logger.log('debug', 'datagram-control-failed', { reason: describeError(error) })
        if (message.kind === 'request')
          message.fail(failureNumbers.FABRIC_NO_HANDLER, `no datagrams: ${detail}`)
        message.release()
      },
    )
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#endpoint?.close()
  }
}

function noDatagrams(): FabricError {
  const message = 'browsers have no UDP; send messages, or open a stream'
  return new FabricError('FABRIC_NO_DATAGRAMS', message, { kind: 'usage' })
}
