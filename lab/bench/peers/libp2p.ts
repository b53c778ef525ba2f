// js-libp2p: TCP, one of its encrypters and Yamux, one stream, each message behind a 32-bit length and in a send of its own,
// as its protocols send them. The node has no other service. Each connection comes from a node of its own.

import type { ConnectionEncrypter, Stream } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { systemRandom } from '@myelin/base/system'
import { createLibp2p } from 'libp2p'
import { preloadLibp2p } from '../../../integrations/libp2p/src/optional-packages.ts'
import { ignore, type Kind, type Link } from './link.ts'

await preloadLibp2p()
const { hybridNoise } = await import('../../../integrations/libp2p/src/hybrid-noise.ts')

type Encrypter = (components: never) => ConnectionEncrypter

const protocol = '/bench/1.0.0'
const lengthBytes = 4
const connectionsMax = 100_000

/** With the plain Noise that comes with it. */
export const libp2p = (): Kind => nodes('libp2p', noise())

/** With the post-quantum handshake of our nodes. */
export const hybridLibp2p = (): Kind => nodes('myelin', hybridNoise({ random: systemRandom }))

function nodes(name: string, encrypter: Encrypter): Kind {
  const start = (listen: readonly string[]) =>
    createLibp2p({
      addresses: { listen: [...listen] },
      transports: [tcp()],
      connectionEncrypters: [encrypter as ReturnType<typeof noise>],
      streamMuxers: [yamux()],
      connectionMonitor: { enabled: false },
      connectionManager: {
        maxConnections: connectionsMax,
        inboundConnectionThreshold: connectionsMax,
      },
    })
  return {
    name,
    listen: async (onLink) => {
      const node = await start(['/ip4/127.0.0.1/tcp/0'])
      await node.handle(protocol, (stream) => onLink(new StreamLink(stream, ignore)))
      return { address: String(node.getMultiaddrs()[0]) }
    },
    dial: async ({ address }) => {
      const node = await start([])
      const stream = await node.dialProtocol(multiaddr(String(address)), protocol)
      return new StreamLink(stream, () => void Promise.resolve(node.stop()).catch(ignore))
    },
  }
}

class StreamLink implements Link {
  receive: (payload: Uint8Array) => void = ignore
  readonly #stream: Stream
  readonly #close: () => void
  #chunks: Uint8Array[] = []
  #bytes = 0
  #bytesWanted = lengthBytes

  constructor(stream: Stream, close: () => void) {
    this.#stream = stream
    this.#close = close
    stream.addEventListener('message', ({ data }) => this.#read(data.subarray()))
  }

  send(payload: Uint8Array): boolean {
    const bytes = Buffer.allocUnsafe(lengthBytes + payload.length)
    bytes.writeUInt32BE(payload.length, 0)
    bytes.set(payload, lengthBytes)
    return this.#stream.send(bytes)
  }

  drained(): Promise<void> {
    return this.#stream.onDrain()
  }

  destroy(): void {
    this.#stream.abort(new Error('the run is over'))
    this.#close()
  }

  /** Chunks are put together once a whole message is there: large ones come in many. */
  #read(chunk: Uint8Array): void {
    this.#chunks.push(chunk)
    this.#bytes += chunk.length
    if (this.#bytes < this.#bytesWanted) return
    const all = this.#chunks.length === 1 ? viewOf(chunk) : Buffer.concat(this.#chunks)
    let at = 0
    let wanted = lengthBytes
    while (all.length - at >= lengthBytes) {
      wanted = lengthBytes + all.readUInt32BE(at)
      if (at + wanted > all.length) break
      this.receive(all.subarray(at + lengthBytes, at + wanted))
      at += wanted
      wanted = lengthBytes
    }
    this.#chunks = at === all.length ? [] : [all.subarray(at)]
    this.#bytes = all.length - at
    this.#bytesWanted = wanted
  }
}

function viewOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
}
