// The path between two agents through their routers: it is found by probes, and followed when the
// address of the peer changes. Nothing but probes and echoes goes to an address before the peer has
// returned a nonce from there, so a peer cannot direct a stream at somebody else.
//
// The initiator takes the first path that echoes a packet of the full size. The responder takes the
// one on which the stream arrives.

import { type Clock, type Random, type Timer, utf8Encode } from '@myelin/base'
import { equalConstantTime, hmac } from '@myelin/crypto'
import { HoleCipher, type Path, secretBytes } from './hole-cipher.ts'
import { type HoleFrame, nonceBytes, type StreamFrame } from './hole-frames.ts'
import type { HolePort } from './hole-ports.ts'
import { fullProbeMs, moveProbeMs, pathsMax } from './limits.ts'

export interface HoleParts {
  /** Is wiped. */
  readonly secret: Uint8Array
  readonly isInitiator: boolean
  readonly port: HolePort
  readonly clock: Clock
  readonly random: Random
  /** Whether the access rules permit an address. By default, they permit all. */
  readonly admits?: (address: string) => boolean
}

export interface HoleHandlers {
  frame(frame: StreamFrame): void
  /** The peer was followed to another address. */
  moved(): void
}

export class Hole implements Disposable {
  /** Resolves with the first path. It never does if none is found. */
  readonly opened: Promise<Path>
  readonly #open: (path: Path) => void
  readonly #parts: HoleParts
  readonly #cipher: HoleCipher
  readonly #nonceKey: Uint8Array
  /** Further ports, which are closed with the hole. */
  readonly #spares = new Set<HolePort>()
  /** Paths that have echoed, until one is chosen. */
  #proven: Path[] = []
  #path: Path | undefined
  /** The path of the latest stream frame, if it is not the one in use. */
  #wanted: Path | undefined
  #probedMs = Number.NEGATIVE_INFINITY
  #handlers: HoleHandlers | undefined
  /** Frames that have come before there were handlers. */
  #early: StreamFrame[] = []
  #fullProbes: Timer | undefined
  #isClosed = false

  constructor(parts: HoleParts) {
    const { promise, resolve } = Promise.withResolvers<Path>()
    this.opened = promise
    this.#open = resolve
    this.#parts = parts
    this.#cipher = new HoleCipher(parts.secret, parts.isInitiator)
    this.#nonceKey = parts.random.fill(new Uint8Array(secretBytes))
    this.#cipher.listen(parts.port, this.#take)
  }

  get path(): Path | undefined {
    return this.#path
  }

  /** Whether small probes have found a path that is not in use. */
  get hasEchoed(): boolean {
    return this.#proven.length > 0
  }

  /** Takes over a further port, on which the peer may be met. */
  adopt(port: HolePort): void {
    if (this.#isClosed || this.#path !== undefined) {
      port[Symbol.dispose]()
      return
    }
    this.#spares.add(port)
    this.#cipher.listen(port, this.#take)
  }

  probe(address: string, port: HolePort = this.#parts.port): void {
    this.#ask('probe', { port, address })
  }

  attach(handlers: HoleHandlers): void {
    this.#handlers = handlers
    for (const frame of this.#early.splice(0)) handlers.frame(frame)
  }

  send(frame: StreamFrame): void {
    if (this.#path !== undefined) this.#cipher.send(frame, this.#path)
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#fullProbes?.cancel()
    this.#cipher[Symbol.dispose]()
    this.#closeSpares()
  }

  readonly #take = (frame: HoleFrame, from: Path): void => {
    if (!isSame(from, this.#path) && this.#parts.admits?.(from.address) === false) return
    switch (frame.kind) {
      case 'probe':
      case 'counterprobe':
        // The counterprobe goes first, so that its echo arrives before the stream does.
        if (frame.kind === 'probe' && this.#path === undefined) this.#ask('counterprobe', from)
        this.#cipher.send({ kind: 'echo', nonce: frame.nonce }, from)
        return
      case 'echo':
        if (equalConstantTime(frame.nonce, this.#nonceOf(from))) this.#echoed(from)
        return
      case 'full-probe':
        this.#cipher.send({ kind: 'full-echo', nonce: frame.nonce }, from)
        return
      case 'full-echo':
        if (this.#path === undefined && equalConstantTime(frame.nonce, this.#nonceOf(from)))
          this.#use(from)
        return
      case 'look':
      case 'seen':
      case 'knock':
        return
      default:
        this.#follow(from)
        if (this.#handlers !== undefined) this.#handlers.frame(frame)
        else if (this.#early.length < pathsMax) this.#early.push(frame)
    }
  }

  #echoed(from: Path): void {
    const isFirst = this.#path === undefined
    const { isInitiator } = this.#parts
    const isNew = !this.#proven.some((path) => isSame(path, from))
    if (isSame(from, this.#wanted)) this.#use(from)
    else if (isFirst && isNew && this.#proven.length < pathsMax) {
      this.#proven.push(from)
      if (isInitiator) this.#probeFully([from])
    }
  }

  #probeFully(paths: readonly Path[]): void {
    this.#fullProbes?.cancel()
    this.#fullProbes = this.#parts.clock.setTimer(fullProbeMs, () => this.#probeFully(this.#proven))
    for (const path of paths) this.#ask('full-probe', path)
  }

  #follow(from: Path): void {
    this.#wanted = isSame(from, this.#path) ? undefined : from
    if (this.#wanted === undefined) return
    if (this.#proven.some((path) => isSame(path, from))) {
      this.#use(from)
      return
    }
    const nowMs = this.#parts.clock.monotonicMs()
    if (nowMs < this.#probedMs + moveProbeMs) return
    this.#probedMs = nowMs
    this.#ask('counterprobe', from)
  }

  #use(path: Path): void {
    this.#path = path
    this.#wanted = undefined
    this.#proven = []
    this.#fullProbes?.cancel()
    // Echoes for earlier paths are worthless from here on.
    this.#parts.random.fill(this.#nonceKey)
    this.#closeSpares(path.port)
    this.#open(path)
    this.#handlers?.moved()
  }

  #ask(kind: 'probe' | 'counterprobe' | 'full-probe', path: Path): void {
    this.#cipher.send({ kind, nonce: this.#nonceOf(path) }, path)
  }

  /** Nothing has to be stored for a probe, however many there are. */
  #nonceOf({ port, address }: Path): Uint8Array {
    const about = utf8Encode(`${port.socket.localAddress} ${address}`)
    return hmac('sha256', this.#nonceKey, about).subarray(0, nonceBytes)
  }

  #closeSpares(kept?: HolePort): void {
    for (const port of this.#spares) {
      if (port === kept) continue
      port[Symbol.dispose]()
      this.#spares.delete(port)
    }
  }
}

function isSame(a: Path, b: Path | undefined): boolean {
  return a.port === b?.port && a.address === b.address
}
