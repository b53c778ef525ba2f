// One session of TCPCL version 4 (RFC 9174) over a byte stream: contact headers, possibly TLS,
// SESS_INIT, and then bundles in both directions. The last segment of a bundle is acknowledged when
// the bundle is stored durably, so the sender may then delete it. The file stays whole because it
// is the one state machine of that standard, whose stage every step reads.

import {
  ByteWriter,
  type Clock,
  checkedVerdict,
  PoisoningMutex,
  type Result,
  type Timer,
} from '@myelin/base'
import { type Endpoint, isEndpoint, nodeOf } from '../bundle/endpoint.ts'
import { DtnError } from '../errors.ts'
import {
  bundleBytesMax,
  tcpclContactMsMax,
  tcpclKeepaliveS,
  tcpclSegmentBytesMax,
  transfersPendingMax,
} from '../limits.ts'
import type { BundleLink, LinkOutcome } from '../node/ports.ts'
import { Chunks } from './chunks.ts'
import {
  contactHeaderBytes,
  decodeContactHeader,
  decodeTcpclMessage,
  encodeContactHeader,
  encodeTcpclMessage,
  messageTypes,
  type RefusalReason,
  rejectionReasons,
  type TcpclMessage,
  type TerminationReason,
  tcpclVersion,
  transferLengthType,
} from './tcpcl-message.ts'
import { type Segment, TransferAssembly } from './transfer-assembly.ts'

/** The connection of the session: TCP, and then TLS once both sides have agreed on it. */
export interface LayerStream {
  /** Returns false if the caller should wait for `drained`. */
  write(bytes: Uint8Array): boolean
  pause(): void
  resume(): void
  /** Sends what is buffered, and then ends this direction. */
  end(): void
  destroy(): void
  /**
   * Starts TLS over the same connection, after which received data is its plaintext. Rejects if
   * that fails.
   */
  secure(): Promise<void>
}

/** `offered` means that TLS is used if the peer supports it. */
export type TlsWish = 'off' | 'offered' | 'required'

/** Options of a session. */
export interface TcpclOptions {
  readonly node: Endpoint
  /** True if this side has connected. It sends first. */
  readonly isActive: boolean
  readonly clock: Clock
  readonly stream: LayerStream
  readonly tls?: TlsWish | undefined
  /** How often to send a sign of life, in seconds; 30 by default. */
  readonly keepaliveS?: number
  /** Whether this peer is allowed, by the name that it claims and what TLS has proved. */
  readonly admits?: (node: Endpoint) => boolean
  readonly take: (bundle: Uint8Array, from: Endpoint) => Promise<Result<'stored' | 'known'>>
  /** Called when the session can carry bundles. */
  readonly opened: (link: BundleLink) => void
  /** Called once at the end. */
  readonly closed: (reason: string) => void
}

type Stage = 'contact' | 'securing' | 'init' | 'open' | 'ending' | 'closed'
type Init = Extract<TcpclMessage, { kind: 'init' }>

interface Outgoing {
  readonly bytes: number
  readonly resolve: (outcome: LinkOutcome) => void
  readonly reject: (reason: DtnError) => void
}

/** A session with another node. */
export class TcpclSession {
  readonly #options: TcpclOptions
  readonly #chunks = new Chunks()
  readonly #outgoing = new Map<number, Outgoing>()
  #stage: Stage = 'contact'
  #peer: Init | undefined
  #nextTransfer = 0
  readonly #incoming = new TransferAssembly()
  #pending = 0
  /** Whether the peer has agreed to end the session. */
  #isAgreed = false
  /** Acknowledgements are sent in the order of the transfers. */
  readonly #answerMutex = new PoisoningMutex()
  #drained: PromiseWithResolvers<void> | undefined
  /** The segments of one bundle are sent without any others in between. */
  readonly #sendMutex = new PoisoningMutex()
  #deadline: Timer | undefined
  #keepalive: Timer | undefined
  #heardMs = 0
  #saidMs = 0

  constructor(options: TcpclOptions) {
    this.#options = options
    this.#deadline = options.clock.setTimer(tcpclContactMsMax, () =>
      this.#terminate('contact_failure'),
    )
    this.#chunks.needs = contactHeaderBytes
    if (options.isActive) this.#greet()
  }

  /** Call this with received bytes. */
  data(chunk: Uint8Array): void {
    if (this.#stage === 'closed') return
    this.#heardMs = this.#options.clock.monotonicMs()
    this.#chunks.push(chunk)
    this.#read()
  }

  /** Call this when the stream accepts more. */
  drained(): void {
    this.#drained?.resolve()
    this.#drained = undefined
  }

  /** Call this when the connection has ended. */
  ended(reason = 'the connection has ended'): void {
    if (this.#stage === 'closed') return
    this.#stage = 'closed'
    this.#deadline?.cancel()
    this.#keepalive?.cancel()
    this.drained()
    const error = isOver(reason)
    for (const { reject } of this.#outgoing.values()) reject(error)
    this.#outgoing.clear()
    this.#options.closed(reason)
  }

  /** Ends the session in an orderly way: current transfers are finished first (RFC 9174 §6.1). */
  close(): void {
    if (this.#stage === 'open') this.#terminate('unknown')
    else if (this.#stage !== 'ending') this.#end('closed by this side')
  }

  #read(): void {
    while (this.#stage !== 'closed' && this.#stage !== 'securing') {
      const bytes = this.#chunks.peek()
      if (bytes === undefined) return
      if (this.#stage === 'contact') {
        this.#contact(bytes.subarray(0, contactHeaderBytes))
        continue
      }
      const decoded = decodeTcpclMessage(bytes, tcpclSegmentBytesMax)
      if ('needs' in decoded) {
        this.#chunks.needs = decoded.needs
        return
      }
      if ('fault' in decoded) {
        const reason = rejectionReasons.unknownType
        this.#say({ kind: 'reject', reason, header: bytes[0] ?? 0 })
        this.#end(decoded.fault)
        return
      }
      this.#chunks.skip(decoded.bytes)
      this.#handle(decoded.message)
    }
  }

  #greet(): void {
    this.#write(encodeContactHeader(this.#options.tls !== undefined && this.#options.tls !== 'off'))
  }

  #contact(bytes: Uint8Array): void {
    const { tls = 'off', isActive, stream } = this.#options
    const header = decodeContactHeader(bytes)
    // §4.3: a peer with another protocol gets no answer.
    if (header === undefined) {
      this.#end('the peer does not use TCPCL')
      return
    }
    this.#chunks.skip(contactHeaderBytes)
    if (!isActive) this.#greet()
    this.#stage = 'init'
    if (header.version !== tcpclVersion) this.#terminate('version_mismatch')
    else if (header.canTls && tls !== 'off') {
      // An attacker on the way could have inserted these bytes.
      if (!this.#chunks.isEmpty) {
        this.#end('unencrypted bytes arrived before TLS')
        return
      }
      this.#stage = 'securing'
      stream.secure().then(
        () => this.#secured(),
        () => this.#end('TLS has failed'),
      )
    } else if (tls === 'required') this.#terminate('contact_failure')
    else if (isActive) this.#introduce()
  }

  #secured(): void {
    if (this.#stage !== 'securing') return
    this.#stage = 'init'
    if (this.#options.isActive) this.#introduce()
    this.#read()
  }

  #introduce(): void {
    const { node, keepaliveS = tcpclKeepaliveS } = this.#options
    const sizes = { segmentBytesMax: tcpclSegmentBytesMax, transferBytesMax: bundleBytesMax }
    this.#say({ kind: 'init', keepaliveS, ...sizes, node, extensions: [] })
  }

  #handle(message: TcpclMessage): void {
    if (message.kind === 'terminate') this.#hearTermination(message.isReply, message.reason)
    else if (message.kind === 'keepalive') return
    else if (message.kind === 'reject') this.#end('the peer rejected a message')
    else if (this.#stage === 'init' && message.kind === 'init') this.#open(message)
    else if (this.#peer === undefined || message.kind === 'init') {
      this.#say({ kind: 'reject', reason: rejectionReasons.unexpected, header: 0 })
      this.#end('the peer sent a message out of order')
    } else if (message.kind === 'segment') this.#take(message)
    else this.#settle(message)
  }

  #open(init: Init): void {
    const { isActive, admits = () => true, opened, clock } = this.#options
    const node = isEndpoint(init.node) ? nodeOf(init.node) : undefined
    const isUnderstood = !init.extensions.some(({ isCritical }) => isCritical)
    if (node === undefined || !isUnderstood || !checkedVerdict('admits', admits(node))) {
      this.#terminate('contact_failure')
      return
    }
    if (!isActive) this.#introduce()
    this.#peer = init
    this.#stage = 'open'
    this.#deadline?.cancel()
    this.#heardMs = clock.monotonicMs()
    this.#watch()
    opened({
      neighbour: node,
      bundleBytesMax: Math.min(init.transferBytesMax, bundleBytesMax),
      send: (bundle) => this.#send(bundle),
    })
  }

  /**
   * §5.1.1: the shorter of both intervals counts. The session ends after twice that time without
   * any message.
   */
  #watch(): void {
    const { clock, keepaliveS = tcpclKeepaliveS } = this.#options
    const intervalMs = 1000 * Math.min(keepaliveS, this.#peer?.keepaliveS ?? 0)
    if (intervalMs === 0) return
    this.#keepalive = clock.setTimer(intervalMs / 2, () => {
      const nowMs = clock.monotonicMs()
      if (nowMs - this.#heardMs >= 2 * intervalMs) {
        this.#terminate('idle_timeout')
        return
      }
      if (nowMs - this.#saidMs >= intervalMs / 2) this.#say({ kind: 'keepalive' })
      this.#watch()
    })
  }

  // ── Out ──────────────────────────────────────────────────────────────────────────────────────────────────

  #send(bundle: Uint8Array): Promise<LinkOutcome> {
    const { promise, resolve, reject } = Promise.withResolvers<LinkOutcome>()
    if (this.#stage !== 'open') {
      reject(isOver('the session has ended'))
      return promise
    }
    const transfer = this.#nextTransfer
    this.#nextTransfer += 1
    this.#outgoing.set(transfer, { bytes: bundle.length, resolve, reject })
    void this.#sendMutex.run(() => this.#sendSegments(transfer, bundle))
    return promise
  }

  async #sendSegments(transfer: number, bundle: Uint8Array): Promise<void> {
    // §6.1: after either side has started to end the session, no transfer begins.
    if (this.#stage !== 'open') {
      this.#outgoing.get(transfer)?.reject(isOver('the session ends'))
      this.#outgoing.delete(transfer)
      this.#endWhenDone()
      return
    }
    const length = Math.min(this.#peer?.segmentBytesMax ?? 0, tcpclSegmentBytesMax)
    // §5.2.5.1: a transfer with one segment does not need a length.
    const value = new ByteWriter(8).u53(bundle.length).finish()
    const extensions =
      bundle.length > length ? [{ type: transferLengthType, isCritical: true, value }] : []
    for (let start = 0; start < bundle.length && this.#outgoing.has(transfer); start += length) {
      const data = bundle.subarray(start, start + length)
      const isEnd = start + length >= bundle.length
      const head = { kind: 'segment', isStart: start === 0, isEnd } as const
      if (!this.#say({ ...head, transfer, extensions, data })) {
        this.#drained ??= Promise.withResolvers()
        await this.#drained.promise
      }
    }
  }

  #settle(message: Extract<TcpclMessage, { kind: 'ack' | 'refuse' }>): void {
    const outgoing = this.#outgoing.get(message.transfer)
    if (outgoing === undefined) return
    // Some peers leave the flags out of the last acknowledgement, which is recognised by its
    // length.
    const isWhole = message.kind === 'ack' && message.bytes === outgoing.bytes
    if (message.kind === 'ack' && !message.isEnd && !isWhole) return
    this.#outgoing.delete(message.transfer)
    const isTaken = isWhole || (message.kind === 'refuse' && message.reason === 'completed')
    outgoing.resolve(isTaken ? 'taken' : 'refused')
    this.#endWhenDone()
  }

  // ── In ───────────────────────────────────────────────────────────────────────────────────────────────────

  #take(segment: Segment): void {
    const assembled = this.#incoming.add(segment, this.#stage === 'ending')
    if (assembled.kind === 'stranger') {
      this.#say({
        kind: 'reject',
        reason: rejectionReasons.unexpected,
        header: messageTypes.segment,
      })
      this.#end('the peer sent a segment that belongs to no transfer')
    } else if (assembled.kind === 'answer') this.#answer(async () => assembled.answer)
    else if (assembled.kind === 'bundle') {
      const { bundle, answer } = assembled
      const taken = this.#options.take(bundle, nodeOf(this.#peer?.node as Endpoint))
      // The store can fail while earlier answers are still awaited.
      taken.catch(() => {})
      this.#answer(async () => {
        const result = await taken
        if (result.ok) return answer
        return { kind: 'refuse', reason: refusalOf(result.fault), transfer: answer.transfer }
      })
    }
  }

  #answer(make: () => Promise<TcpclMessage>): void {
    const { stream } = this.#options
    this.#pending += 1
    if (this.#pending === transfersPendingMax) stream.pause()
    void this.#answerMutex.run(async () => {
      const message = await make().catch(() => undefined)
      this.#pending -= 1
      if (this.#pending === transfersPendingMax - 1) stream.resume()
      if (message === undefined) this.#end('a bundle cannot be kept')
      else if (this.#stage !== 'closed') this.#say(message)
      this.#endWhenDone()
    })
  }

  // ── The end ──────────────────────────────────────────────────────────────────────────────────────────────

  #terminate(reason: TerminationReason): void {
    if (this.#stage === 'closed' || this.#stage === 'ending') return
    const wasOpen = this.#stage === 'open'
    this.#say({ kind: 'terminate', isReply: false, reason })
    if (!wasOpen || reason === 'idle_timeout') {
      this.#end(reason)
      return
    }
    this.#stage = 'ending'
    // A peer that never answers does not keep the session open.
    this.#deadline = this.#options.clock.setTimer(tcpclContactMsMax, () => this.#end(reason))
  }

  #hearTermination(isReply: boolean, reason: TerminationReason): void {
    if (this.#stage === 'open') {
      this.#stage = 'ending'
      this.#say({ kind: 'terminate', isReply: true, reason })
      this.#deadline = this.#options.clock.setTimer(tcpclContactMsMax, () => this.#end(reason))
    } else if (this.#stage !== 'ending') {
      this.#end(`the peer ends the session: ${reason}`)
      return
    } else if (!isReply) this.#say({ kind: 'terminate', isReply: true, reason })
    this.#isAgreed = true
    this.#endWhenDone()
  }

  #endWhenDone(): void {
    if (this.#stage !== 'ending' || !this.#isAgreed) return
    if (this.#outgoing.size === 0 && this.#pending === 0 && this.#incoming.isIdle) {
      this.#end('the session has ended in order')
    }
  }

  #end(reason: string): void {
    if (this.#stage === 'closed') return
    this.#options.stream.end()
    this.ended(reason)
  }

  #say(message: TcpclMessage): boolean {
    return this.#write(encodeTcpclMessage(message))
  }

  #write(bytes: Uint8Array): boolean {
    this.#saidMs = this.#options.clock.monotonicMs()
    return this.#options.stream.write(bytes)
  }
}

function refusalOf(fault: string): RefusalReason {
  const isRoom = fault === 'store_full' || fault === 'neighbour_quota' || fault === 'node_busy'
  return isRoom ? 'no_resources' : 'not_acceptable'
}

function isOver(reason: string): DtnError {
  return new DtnError('DTN_NODE', `the contact has ended: ${reason}`, { kind: 'recoverable' })
}
