// MTCP (draft-ietf-dtn-mtcpcl-01) sends bundles one after the other over TCP, each as a CBOR byte
// string. It works in one direction, and neither names the peer nor confirms what has arrived.

import type { Socket } from 'node:net'
import type { Endpoint } from '../../bundle/endpoint.ts'
import { ByteStringReader, byteStringHead } from '../../layers/byte-strings.ts'
import type { BundleNode } from '../../node/bundle-node.ts'
import type { BundleLink } from '../../node/ports.ts'

/** A peer that sends nothing for this long loses its connection. */
const idleMsMax = 600_000

/** The sending side, over a connected socket. */
export function mtcpLink(socket: Socket, neighbour: Endpoint, bundleBytesMax: number): BundleLink {
  return {
    neighbour,
    bundleBytesMax,
    send: (bundle) =>
      new Promise((resolve, reject) => {
        socket.cork()
        socket.write(byteStringHead(bundle.length))
        socket.write(bundle, (error) => (error ? reject(error) : resolve('sent')))
        socket.uncork()
      }),
  }
}

/** The receiving side. It disconnects a peer that sends other data. */
export function takeMtcp(socket: Socket, node: BundleNode, from: Endpoint): void {
  const reader = new ByteStringReader()
  socket.setTimeout(idleMsMax, () => socket.destroy())
  socket.on('data', (chunk: Uint8Array) => {
    const bundles = reader.push(chunk)
    if (bundles === undefined) {
      socket.destroy()
      return
    }
    if (bundles.length === 0) return
    // The next bytes are read when these bundles have been stored or refused.
    socket.pause()
    const taken = bundles.map((bundle) => node.take(bundle, from))
    void Promise.allSettled(taken).then(() => socket.resume())
  })
}
