// A wire that is worse than the loopback: forwards TCP connections and datagrams late, slowly or not at all, as netem does
// for a whole interface, but for one port and without being root. What is open can be cut.

import { createSocket, type RemoteInfo } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'

/** All that is left out does no harm. */
export interface WireQuality {
  /** One way. */
  readonly delayMs?: number
  /** Up to so much more, drawn anew each time. TCP stays in order, datagrams overtake each other. */
  readonly jitterMs?: number
  readonly bytesPerSecond?: number
  /** Of datagrams, from 0 to 1: TCP would send again what is lost. */
  readonly loss?: number
  readonly duplication?: number
}

export interface Proxy extends AsyncDisposable {
  readonly port: number
  /** What it has forwarded, in both directions. */
  readonly bytes: number
  /** Breaks what is open. Returns how many connections that were. */
  cut(): number
}

const host = '127.0.0.1'
/** What one direction of a connection holds before its sender has to wait. */
const heldBytesMax = 4 * 1024 * 1024

/** A function gives a quality that changes while connections are open. */
export async function proxyTo(
  port: number,
  quality: WireQuality | (() => WireQuality) = {},
  listenPort = 0,
): Promise<Proxy> {
  const open = new Set<readonly Socket[]>()
  let bytes = 0
  const server = createServer({ noDelay: true, allowHalfOpen: true }, (near) => {
    const far = connect({ port, host, noDelay: true, allowHalfOpen: true })
    const ends = [near, far]
    open.add(ends)
    for (const end of ends) {
      end.on('error', () => breakOff(ends))
      end.on('data', (chunk: Buffer) => {
        bytes += chunk.length
      })
      end.on('close', () => ends.every(({ destroyed }) => destroyed) && open.delete(ends))
    }
    forward(near, far, quality)
    forward(far, near, quality)
  })
  server.listen(listenPort, host)
  await once(server, 'listening')
  const cut = () => {
    const { size } = open
    for (const ends of open) breakOff(ends)
    return size
  }
  return {
    port: (server.address() as AddressInfo).port,
    get bytes() {
      return bytes
    },
    cut,
    [Symbol.asyncDispose]: async () => {
      cut()
      server.close()
    },
  }
}

function breakOff(ends: readonly Socket[]): void {
  for (const end of ends) end.resetAndDestroy()
}

function forward(from: Socket, to: Socket, quality: WireQuality | (() => WireQuality)): void {
  const current = () => {
    const now = typeof quality === 'function' ? quality() : quality
    const { delayMs = 0, jitterMs = 0, bytesPerSecond = Number.POSITIVE_INFINITY } = now
    return { delayMs, jitterMs, bytesPerSecond }
  }
  const first = current()
  const isPerfect = first.delayMs + first.jitterMs + 1 / first.bytesPerSecond === 0
  if (isPerfect && typeof quality !== 'function') {
    from.pipe(to)
    return
  }
  let heldBytes = 0
  let freeMs = 0
  let lastMs = 0
  // Timers of different lengths may fire out of turn, so each delivers what is due next, not what it was set for.
  const due: (() => void)[] = []
  const later = (bytes: number, deliver: () => void) => {
    const { delayMs, jitterMs, bytesPerSecond } = current()
    const nowMs = performance.now()
    freeMs = Math.max(freeMs, nowMs) + (1000 * bytes) / bytesPerSecond
    lastMs = Math.max(lastMs, freeMs + delayMs + jitterMs * Math.random())
    due.push(deliver)
    setTimeout(() => due.shift()?.(), lastMs - nowMs)
  }
  from.on('data', (chunk) => {
    heldBytes += chunk.length
    if (heldBytes > heldBytesMax) from.pause()
    later(chunk.length, () => {
      heldBytes -= chunk.length
      if (!to.destroyed) to.write(chunk)
      if (heldBytes <= heldBytesMax) from.resume()
    })
  })
  from.on('end', () => later(0, () => to.end()))
}

/** The same for datagrams: whoever sends gets a port of its own towards the other end. */
export async function datagramProxyTo(
  port: number,
  { delayMs = 0, jitterMs = 0, loss = 0, duplication = 0 }: Omit<WireQuality, 'bytesPerSecond'>,
  listenPort = 0,
): Promise<AsyncDisposable & { readonly port: number }> {
  const server = createSocket('udp4')
  const senders = new Map<number, ReturnType<typeof createSocket>>()
  let isClosed = false
  const pass = (send: () => void) => {
    const copies = Math.random() < loss ? 0 : Math.random() < duplication ? 2 : 1
    for (let copy = 0; copy < copies; copy += 1)
      setTimeout(() => isClosed || send(), delayMs + jitterMs * Math.random())
  }
  const senderOf = ({ port: from }: RemoteInfo) => {
    const known = senders.get(from)
    if (known !== undefined) return known
    const socket = createSocket('udp4').on('message', (answer) =>
      pass(() => server.send(answer, from, host)),
    )
    senders.set(from, socket)
    return socket
  }
  server.on('message', (datagram, from) => {
    const sender = senderOf(from)
    pass(() => sender.send(datagram, port, host))
  })
  server.bind(listenPort, host)
  await once(server, 'listening')
  return {
    port: server.address().port,
    [Symbol.asyncDispose]: async () => {
      isClosed = true
      for (const socket of [server, ...senders.values()]) socket.close()
    },
  }
}
