// A connection of HTTP/2 (RFC 9113) with one request, which begins to the byte as those of Chromium do. The
// request and its answer need not end, and then they carry HTX. The headers of the answer are not read: an agent
// shows itself in the body.

import { ByteReader, ByteWriter, emptyBytes, latin1Encode, type Random } from '@myelin/base'
import type { SiteProfile } from '../../protocol/calibration.ts'
import { drawPriority } from '../../protocol/ping-schedule.ts'
import { chromiumHeaderBlock } from '../../tls/templates/chromium-hpack.ts'
import {
  chromiumHeaders,
  chromiumSettings,
  chromiumWindowBytes,
  type PageRequest,
} from '../../tls/templates/chromium-request.ts'
import type { Carrier, Written } from '../carriers.ts'
import { IncomingBytes } from '../incoming-bytes.ts'
import { unreadBytesMax } from '../limits.ts'
import type { BrowserSocket } from './browser-socket.ts'
import {
  type Http2Head,
  Http2Reader,
  http2Flags,
  http2Frame,
  http2Head,
  http2PayloadBytes,
  http2Types,
} from './http2-frames.ts'

const preface = latin1Encode('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
const firstWindowBytes = 65_535
const [windowSetting, ownWindowBytes] = chromiumSettings.initialWindowSize
const frameSetting = 5
const stream = 1
/** It depends on nothing, and has the highest weight (RFC 7540 §6.2). */
const priority = Uint8Array.of(0x80, 0, 0, 0, 0xff)

export class Http2Request implements Carrier {
  readonly incoming: IncomingBytes = new IncomingBytes()
  readonly #socket: BrowserSocket
  readonly #random: Random
  readonly #settings = Promise.withResolvers<SiteProfile['settings']>()
  readonly #waiting: { bytes: Uint8Array; readonly written: Written | undefined }[] = []
  /** What may still be sent, on the connection and on the stream. */
  readonly #windows = { all: firstWindowBytes, own: firstWindowBytes, first: firstWindowBytes }
  #payloadBytesMax = http2PayloadBytes
  #receivedBytes = 0
  #pings = 0
  #isVisit = false
  #state: 'open' | 'ending' | 'ended' = 'open'

  constructor(socket: BrowserSocket, random: Random) {
    this.#socket = socket
    this.#random = random
    const reader = new Http2Reader((head, payload) => this.#take(head, payload))
    socket.on('data', (chunk: Uint8Array) => {
      if (!reader.push(chunk) || socket.unsentBytes > unreadBytesMax) socket.destroy()
    })
    socket.on('end', () => socket.end())
    socket.on('close', () => {
      this.#settings.resolve([])
      this.incoming.close()
    })
    const settings = new ByteWriter(32)
    for (const [id, value] of Object.values(chromiumSettings)) settings.u16(id).u32(value)
    const first = http2Frame({ type: http2Types.settings, flags: 0, stream: 0 }, settings.finish())
    socket.send([preface, first, credit(0, chromiumWindowBytes - firstWindowBytes)])
  }

  /** The first settings of the site. */
  get settings(): Promise<SiteProfile['settings']> {
    return this.#settings.promise
  }

  /** With `isVisit`, nothing follows the request. */
  ask(request: PageRequest, { isVisit = false } = {}): void {
    const { host, path = '/', form } = request
    const block = chromiumHeaderBlock([
      [':method', form ? 'POST' : 'GET'],
      [':authority', host],
      [':scheme', 'https'],
      [':path', path],
      ...chromiumHeaders(request),
    ])
    const flags = http2Flags.endHeaders | http2Flags.priority | (isVisit ? http2Flags.end : 0)
    const head = http2Head(
      { type: http2Types.headers, flags, stream },
      priority.length + block.length,
    )
    const parts = [head, priority, block]
    // The site looks for a ticket only in what arrives together with the headers.
    if (form) parts.push(...this.#dataFrame(latin1Encode(form)))
    this.#socket.send(parts)
    if (drawPriority(this.#random)) this.#send(http2Types.priority, 0, stream, priority)
    this.#isVisit = isVisit
    if (isVisit) this.#state = 'ended'
  }

  write(bytes: Uint8Array, written?: Written): void {
    if (this.#state !== 'open') return
    this.#waiting.push({ bytes, written })
    this.#flush()
  }

  end(): void {
    if (this.#state === 'open') this.#state = 'ending'
    this.#flush()
  }

  destroy(): void {
    this.#socket.destroy()
  }

  /** Chromium counts its pings. */
  ping(): void {
    this.#pings += 1
    this.#send(http2Types.ping, 0, 0, new ByteWriter(8).u64(BigInt(this.#pings)).finish())
  }

  #flush(): void {
    const windows = this.#windows
    for (let [next] = this.#waiting; next !== undefined; [next] = this.#waiting) {
      const parts: Uint8Array[] = []
      while (next.bytes.length > 0 && Math.min(windows.all, windows.own) > 0) {
        const part = next.bytes.subarray(
          0,
          Math.min(windows.all, windows.own, this.#payloadBytesMax),
        )
        parts.push(...this.#dataFrame(part))
        next.bytes = next.bytes.subarray(part.length)
      }
      const isWhole = next.bytes.length === 0
      if (isWhole) this.#waiting.shift()
      if (parts.length > 0) this.#socket.send(parts, isWhole ? next.written : undefined)
      if (!isWhole) return
    }
    if (this.#state !== 'ending') return
    this.#state = 'ended'
    this.#send(http2Types.data, http2Flags.end, stream, emptyBytes)
  }

  #dataFrame(bytes: Uint8Array): Uint8Array[] {
    this.#windows.all -= bytes.length
    this.#windows.own -= bytes.length
    return [http2Head({ type: http2Types.data, flags: 0, stream }, bytes.length), bytes]
  }

  #send(type: number, flags: number, stream: number, payload: Uint8Array): void {
    this.#socket.send([http2Frame({ type, flags, stream }, payload)])
  }

  #take({ type, flags, stream: id }: Http2Head, payload: Uint8Array): void {
    const isFirstFlagSet = (flags & 1) !== 0
    if (type === http2Types.data) this.#takeData(flags, payload)
    else if (type === http2Types.windowUpdate) this.#takeCredit(id, payload)
    else if (type === http2Types.settings && !isFirstFlagSet) this.#takeSettings(payload)
    else if (type === http2Types.ping && !isFirstFlagSet)
      this.#send(type, http2Flags.ack, 0, payload)
    const isAnswer = type === http2Types.data || type === http2Types.headers
    // A site that goes away still answers the requests up to the number that it names.
    const isTooLate = type === http2Types.goAway && new ByteReader(payload).u32() < stream
    if (type === http2Types.reset || isTooLate || (isAnswer && isFirstFlagSet)) this.#answered()
  }

  #takeData(flags: number, payload: Uint8Array): void {
    const isPadded = (flags & http2Flags.padded) !== 0
    const bytes = isPadded ? payload.subarray(1, payload.length - (payload[0] ?? 0)) : payload
    this.#receivedBytes += payload.length
    if (this.#receivedBytes >= ownWindowBytes / 2) {
      this.#socket.send([credit(0, this.#receivedBytes), credit(stream, this.#receivedBytes)])
      this.#receivedBytes = 0
    }
    if (bytes.length > 0) this.incoming.push(bytes)
  }

  #takeCredit(id: number, payload: Uint8Array): void {
    this.#windows[id === 0 ? 'all' : 'own'] += new ByteReader(payload).u32() & 0x7fff_ffff
    this.#flush()
  }

  #takeSettings(payload: Uint8Array): void {
    const reader = new ByteReader(payload)
    const length = Math.floor(payload.length / 6)
    const settings = Array.from({ length }, () => [reader.u16(), reader.u32()] as const)
    for (const [id, value] of settings) {
      if (id === frameSetting) this.#payloadBytesMax = Math.max(value, http2PayloadBytes)
      if (id !== windowSetting) continue
      this.#windows.own += value - this.#windows.first
      this.#windows.first = value
    }
    this.#send(http2Types.settings, http2Flags.ack, 0, emptyBytes)
    this.#settings.resolve(settings)
    this.#flush()
  }

  /** The connection has no other purpose. That of a visit stays for a while, as with a browser. */
  #answered(): void {
    this.end()
    if (!this.#isVisit) this.#socket.end()
    this.incoming.close()
  }
}

function credit(stream: number, bytes: number): Uint8Array {
  const head = { type: http2Types.windowUpdate, flags: 0, stream }
  return http2Frame(head, new ByteWriter(4).u32(bytes).finish())
}
