// The caller's side of a forwarded port. It listens on loopback. A connection of which no byte has left
// waits while the share is full, and some seconds while its owner is away.

import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { backoffBoundMs, type Clock, sleep, type Timer } from '@myelin/base'
import { ShareError } from './errors.ts'
import { busyLookMs, busyWaitMs, forwardBacklog, reconnectBackoff, unsentMs } from './limits.ts'
import { type Link, pipeLink, socketOptions, splice } from './link.ts'

export interface Forwarding {
  readonly port: number
  readonly clock: Clock
  /** Ends the listener and its connections. */
  readonly signal: AbortSignal
  /** Gets the connections for as long as they are open. */
  readonly links: Set<Link>
  open(signal: AbortSignal): Promise<Link>
  failed(error: unknown): void
  /** Called when the share has taken a connection. */
  taken?(): void
}

/** Resolves with the port when it listens. */
export async function forwardPort(forwarding: Forwarding): Promise<number> {
  const { port, signal, failed, links } = forwarding
  const opener = new PatientOpener(forwarding)
  const server = createServer(socketOptions, async (socket) => {
    const local = pipeLink(socket, socket)
    links.add(local)
    try {
      await splice(local, await opener.open(local.signal))
      opener.wake(1)
    } catch (error) {
      if (!local.signal.aborted) failed(error)
      local.abort()
    }
    links.delete(local)
  })
  server.maxConnections = forwardBacklog
  signal.addEventListener('abort', () => {
    for (const link of links) link.abort()
  })
  try {
    const place = { host: '127.0.0.1', port, signal, backlog: forwardBacklog }
    await once(server.listen(place), 'listening', { signal })
  } catch (cause) {
    const message = `cannot listen on port ${port} (${Object(cause).code}); choose another with --port`
    throw new ShareError('SHARE_INPUT', message, cause)
  }
  server.on('error', failed)
  server.on('drop', () =>
    failed(new ShareError('SHARE_BUSY', `the port has ${forwardBacklog} connections already`)),
  )
  return (server.address() as AddressInfo).port
}

class PatientOpener {
  readonly #forwarding: Forwarding
  /** Those that have found the share full, in their order. */
  readonly #waiting = new Set<() => void>()
  #look: Timer | undefined
  /** When the share has last taken a connection. */
  #takenMs: number | undefined

  constructor(forwarding: Forwarding) {
    this.#forwarding = forwarding
  }

  async open(signal: AbortSignal): Promise<Link> {
    const { clock, open } = this.#forwarding
    const startMs = clock.monotonicMs()
    let [failures, endMs] = [0, Number.POSITIVE_INFINITY]
    for (let hasWaited = this.#waiting.size > 0; ; ) {
      if (hasWaited && failures === 0) await this.#turn(signal)
      try {
        const link = await open(signal)
        this.#takenMs = clock.monotonicMs()
        this.#forwarding.taken?.()
        // There may be room for more than the one that has ended.
        if (hasWaited) this.wake(2)
        if (!signal.aborted) return link
        link.abort()
        throw signal.reason
      } catch (error) {
        signal.throwIfAborted()
        const nowMs = clock.monotonicMs()
        if (Object(error).code === 'SHARE_BUSY') {
          ;[hasWaited, failures, endMs] = [true, 0, Number.POSITIVE_INFINITY]
          if (nowMs < Math.max(startMs, this.#takenMs ?? 0) + busyWaitMs) continue
        } else {
          endMs = Math.min(endMs, (hasWaited ? nowMs : startMs) + unsentMs)
          if (nowMs < endMs && mayPass(error, failures > 0 || this.#takenMs !== undefined)) {
            const pauseMs = backoffBoundMs(++failures, { ...reconnectBackoff, maxMs: busyLookMs })
            await sleep(clock, pauseMs, signal)
            continue
          }
        }
        if (hasWaited) this.wake(2)
        throw error
      }
    }
  }

  wake(count: number): void {
    for (const resume of this.#waiting.values().take(count)) resume()
  }

  async #turn(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    const resume = () => {
      this.#waiting.delete(resume)
      signal.removeEventListener('abort', resume)
      this.#plan()
      resolve()
    }
    this.#waiting.add(resume)
    signal.addEventListener('abort', resume)
    this.#plan()
    await promise
    signal.throwIfAborted()
  }

  /** The connections of other peers end without notice. */
  #plan(): void {
    if (this.#waiting.size === 0) {
      this.#look?.cancel()
      this.#look = undefined
      return
    }
    this.#look ??= this.#forwarding.clock.setTimer(busyLookMs, () => {
      this.#look = undefined
      this.wake(1)
    })
  }
}

/** An owner that has just restarted refuses until its share is back. */
function mayPass(error: unknown, isExpected: boolean): boolean {
  const { code, kind } = Object(error)
  if (code === 'SHARE_REFUSED') return isExpected
  return (
    kind === 'recoverable' ||
    /^(?:SESSION_(?:LOST|CLOSED|GOING_AWAY)|FABRIC_PEER_UNKNOWN)$/.test(code)
  )
}
