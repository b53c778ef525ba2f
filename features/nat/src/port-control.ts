// Asks a router to open a UDP port, by the Port Control Protocol (RFC 6887), for IPv4. The mapping
// is short and is not renewed: the router keeps a flow that has begun through it.

import {
  ByteReader,
  ByteWriter,
  type Clock,
  equalBytes,
  err,
  ok,
  type Random,
  type Result,
  withDeadline,
} from '@myelin/base'
import { type DatagramSocket, udpAddress } from '@myelin/transport'

/** A router, and the address of this machine in its network. */
export interface Router {
  readonly host: string
  readonly ownHost: string
}

export interface MapRequest {
  readonly ownHost: string
  readonly port: number
  readonly nonce: Uint8Array
}

const serverPort = 5_351
const version = 2
const mapOpcode = 1
const responseBit = 0x80
const udpProtocol = 17
const nonceBytes = 12
/** The shortest lifetime that a server should grant (§15), in seconds. */
const lifetimeS = 120
/** Far shorter than §8.1.1 suggests, because a peer waits. */
const waitsMs = [100, 200, 400]
/** IPv4 is written as ::ffff:a.b.c.d (§5). */
const mappedPrefix = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 255, 255)

/** §7.1 and §11.1. */
export function encodeMapRequest({ ownHost, port, nonce }: MapRequest): Uint8Array {
  const writer = new ByteWriter().u8(version).u8(mapOpcode).u16(0).u32(lifetimeS)
  writer.put(mappedPrefix).put(Uint8Array.from(ownHost.split('.'), Number))
  writer.put(nonce).u8(udpProtocol).put(new Uint8Array(3)).u16(port).u16(port)
  return writer.put(mappedPrefix).u32(0).finish()
}

/** Returns the outer address. §7.2 and §11.1; options at the end are ignored. */
export function decodeMapResponse(
  bytes: Uint8Array,
  { port, nonce }: MapRequest,
): Result<string, 'pcp_foreign' | 'pcp_refused'> {
  const reader = new ByteReader(bytes)
  const isMap = reader.u8() === version && reader.u8() === (responseBit | mapOpcode)
  const result = reader.u16() & 0xff
  reader.take(20)
  const isOurs = equalBytes(reader.take(nonceBytes), nonce) && reader.u32() >>> 24 === udpProtocol
  const [inner, outer, prefix, host] = [reader.u16(), reader.u16(), reader.take(12), reader.take(4)]
  if (!reader.isValid || !isMap || !isOurs || inner !== port) return err('pcp_foreign')
  if (result !== 0 || !equalBytes(prefix, mappedPrefix)) return err('pcp_refused')
  return ok(udpAddress(host.join('.'), outer))
}

/** Maps ports of this machine. */
export class PortControl {
  readonly #clock: Clock
  /** A server changes a mapping only for the nonce that has made it (§11.3). */
  readonly #nonce: Uint8Array

  constructor(clock: Clock, random: Random) {
    this.#clock = clock
    this.#nonce = random.fill(new Uint8Array(nonceBytes))
  }

  /** Returns the outer address, or undefined if the router is silent or refuses. Closes `socket`. */
  async map(socket: DatagramSocket, router: Router, port: number): Promise<string | undefined> {
    const request = { ownHost: router.ownHost, port, nonce: this.#nonce }
    const server = udpAddress(router.host, serverPort)
    const { promise, resolve } = Promise.withResolvers<{ readonly value?: string }>()
    socket.attach({
      message: (bytes, from) => {
        const answer = from === server ? decodeMapResponse(bytes, request) : undefined
        if (answer?.ok === true) resolve(answer)
        else if (answer?.fault === 'pcp_refused') resolve({})
      },
      closed: () => resolve({}),
    })
    let answer: { readonly value?: string } | undefined
    for (const timeoutMs of waitsMs) {
      socket.send(encodeMapRequest(request), server)
      const waiting = { clock: this.#clock, timeoutMs, what: 'the router' }
      answer = await withDeadline(promise, waiting).catch(() => undefined)
      if (answer !== undefined) break
    }
    await socket.close()
    return answer?.value
  }
}
