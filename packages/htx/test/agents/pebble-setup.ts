// The settings of Pebble, and a name server for it. Both listen on loopback.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import type { ServerSetup } from '../../../node/test/server-program.ts'

export interface PebblePorts {
  readonly port: number
  readonly management: number
  /** Where it asks for proofs. */
  readonly acmePort: number
  readonly names: number
}

/** `more` are further settings of Pebble. Without them, its key and certificate are in `site.pem`. */
export function pebbleSetup(ports: PebblePorts, more: object = {}): Required<ServerSetup> {
  const pebble = {
    listenAddress: `127.0.0.1:${ports.port}`,
    managementListenAddress: `127.0.0.1:${ports.management}`,
    ...{ certificate: 'site.pem', privateKey: 'site.pem', httpPort: ports.acmePort },
    retryAfter: { authz: 1, order: 1 },
    ...more,
  }
  return {
    words: ['-config', 'pebble.json', '-strict', '-dnsserver', `127.0.0.1:${ports.names}`],
    files: { 'pebble.json': JSON.stringify({ pebble }) },
    // It refuses a tenth of all nonces, and asks for a proof each time.
    environment: { PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '10', PEBBLE_AUTHZREUSE: '0' },
  }
}

/** Pebble 2.4 asks over UDP, and 2.10 over TCP, where each message follows its length (RFC 1035 §4.2). */
export async function startNameServer(): Promise<Disposable & { readonly port: number }> {
  for (let tries = 1; ; tries += 1) {
    const tcp = createServer((socket) => {
      let query = Buffer.alloc(0)
      socket.on('error', () => {})
      socket.on('data', (chunk: Buffer) => {
        query = Buffer.concat([query, chunk])
        if (query.length < 2 || query.length !== 2 + query.readUInt16BE(0)) return
        const answer = answerOf(query.subarray(2))
        socket.end(Buffer.concat([Buffer.of(answer.length >> 8, answer.length & 255), answer]))
      })
    })
    await once(tcp.listen(0, '127.0.0.1'), 'listening')
    const { port } = tcp.address() as AddressInfo
    const udp = createSocket('udp4', (query, from) =>
      udp.send(answerOf(query), from.port, from.address),
    )
    const close = () => {
      tcp.close()
      udp.close()
    }
    try {
      await once(udp.bind(port, '127.0.0.1'), 'listening')
      return { port, [Symbol.dispose]: close }
    } catch (error) {
      // The same port of UDP may be taken.
      close()
      if (tries === 10) throw error
    }
  }
}

/** Says that each name has the address 127.0.0.1, and no other (RFC 1035 §4.1). */
function answerOf(query: Buffer): Buffer {
  const end = query.indexOf(0, 12) + 5
  const isForAddress = query.readUInt16BE(end - 4) === 1
  const head = Buffer.from(`81800001000${isForAddress ? 1 : 0}00000000`, 'hex')
  const answer = Buffer.from(isForAddress ? 'c00c000100010000003c00047f000001' : '', 'hex')
  return Buffer.concat([query.subarray(0, 2), head, query.subarray(12, end), answer])
}
