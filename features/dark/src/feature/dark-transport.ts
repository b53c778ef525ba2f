// The transport of dark domains. An agent outside calls domains with it. The agent of a domain has no other
// one, so it can neither be reached in another way, nor call.

import { type Clock, describeError } from '@myelin/base'
import { tunnelStream } from '@myelin/fabric'
import type { IsolatedCalls } from '@myelin/feature'
import { publicKeyOf } from '@myelin/identity'
import { unreachable } from '@myelin/onion/feature'
import type { OnionStream } from '@myelin/onion/routes'
import {
  type ByteStream,
  type DatagramTransport,
  type DialOptions,
  type Listener,
  type StreamTransport,
  TransportError,
} from '@myelin/transport'
import { darkTarget, darkTransportName } from '@myelin/transport/hidden-address'
import type { DarkNetwork } from './dark-network.ts'

export interface DarkTransportParts extends IsolatedCalls {
  readonly clock: Clock
  network(): Promise<DarkNetwork>
  /** Lets the domain be called; undefined for an agent that is in none. */
  readonly open?: (called: (stream: OnionStream) => void) => Promise<AsyncDisposable>
}

export class DarkTransport implements StreamTransport {
  readonly kind = 'stream'
  readonly name = darkTransportName
  readonly #parts: DarkTransportParts

  constructor(parts: DarkTransportParts) {
    this.#parts = parts
  }

  handles(address: string): boolean {
    return darkTarget(address) !== undefined
  }

  async dial(address: string, { signal }: DialOptions = {}): Promise<ByteStream> {
    const to = darkTarget(address)
    if (to === undefined) throw unreachable(address, 'it names no domain')
    try {
      const { caller } = await this.#parts.network()
      const callerKey = this.#parts.callerKeyOf(to)
      const name = { publicKey: publicKeyOf(to), ...(callerKey && { callerKey }) }
      return this.#streamOf(
        await caller.call(name, { signal, worn: () => this.#parts.worn(to) }),
        address,
      )
    } catch (cause) {
      throw unreachable(address, describeError(cause), cause)
    }
  }

  async listen(address: string, onStream: (stream: ByteStream) => void): Promise<Listener> {
    const { open } = this.#parts
    if (open === undefined) {
      const message = `cannot listen on ${address}; create a dark domain with: myelin dark create NAME`
      throw new TransportError('TRANSPORT_ADDRESS', message, { kind: 'usage' })
    }
    const service = await open((stream) => onStream(this.#streamOf(stream, '/dark')))
    const close = async () => await service[Symbol.asyncDispose]()
    return { addresses: [address], close, [Symbol.asyncDispose]: close }
  }

  #streamOf(stream: OnionStream, remoteAddress: string): ByteStream {
    const names = { transport: this.name, localAddress: '/dark', remoteAddress }
    return tunnelStream(stream, stream, this.#parts.clock, names)
  }
}

/** The agent of a domain has no datagrams either. */
export const noDatagrams: DatagramTransport = {
  kind: 'datagram',
  name: darkTransportName,
  handles: () => false,
  bind: (address) => {
    const message = `cannot use ${address}, as an agent in a dark domain has no datagrams; send messages`
    return Promise.reject(new TransportError('TRANSPORT_ADDRESS', message, { kind: 'usage' }))
  },
}
