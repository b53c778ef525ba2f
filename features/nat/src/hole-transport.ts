// The transport of sessions through holes. It has no addresses of its own: it dials an address only
// while a hole to it is open and unused, and accepts the holes that peers have asked for.

import { holeTransportName } from '@myelin/connections'
import {
  type ByteStream,
  type Listener,
  type StreamTransport,
  TransportError,
} from '@myelin/transport'

/** What an agent listens on to accept sessions through holes. It is not announced. */
export const holesAddress = '/punched'

/** Hands the streams through punched holes to an agent. */
export class HoleTransport implements StreamTransport {
  readonly kind = 'stream'
  readonly name = holeTransportName
  readonly #offered = new Map<string, ByteStream>()
  #onStream: ((stream: ByteStream) => void) | undefined

  handles(address: string): boolean {
    return address === holesAddress || this.#offered.has(address)
  }

  async dial(address: string): Promise<ByteStream> {
    const stream = this.#offered.get(address)
    this.#offered.delete(address)
    if (stream !== undefined) return stream
    const message = `cannot dial ${address}: no hole leads there`
    throw new TransportError('TRANSPORT_UNREACHABLE', message, { kind: 'recoverable' })
  }

  async listen(_address: string, onStream: (stream: ByteStream) => void): Promise<Listener> {
    this.#onStream = onStream
    const close = async () => {
      this.#onStream = undefined
    }
    return { addresses: [], close, [Symbol.asyncDispose]: close }
  }

  /** The next dial of the stream's remote address gets it. Disposing ends it if none did. */
  offer(stream: ByteStream): Disposable {
    const address = stream.remoteAddress
    this.#offered.set(address, stream)
    return { [Symbol.dispose]: () => void (this.#offered.delete(address) && stream.destroy()) }
  }

  accept(stream: ByteStream): void {
    if (this.#onStream === undefined) stream.destroy()
    else this.#onStream(stream)
  }
}
