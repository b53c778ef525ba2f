// A bound UDP socket that implements the DatagramSocket port. A datagram that cannot be sent at
// once and in order is lost and counted, as UDP permits (RFC 768). Nothing that happens in the
// network may throw here.

import { BoundedQueue, isError, type Logger } from '@myelin/base'
import { udpAddress, udpEndpoint } from '../address.ts'
import type { UdpEndpoint } from '../address-place.ts'
import { attachedTwiceError, systemCode } from '../errors.ts'
import { udpPeersRemembered, udpWaitingDatagramsMax } from '../limits.ts'
import type { DatagramHandlers, DatagramSocket } from '../ports.ts'
import { SparseLog } from '../sparse-log.ts'
import type { BatchCalls } from './batch-calls.ts'
import { UdpBatches } from './udp-batches.ts'

/** Datagrams that were lost on this side. */
export interface UdpCounts {
  /** `send` dropped it because it is larger than `datagramBytesMax`. */
  readonly tooLarge: number
  /**
   * `send` dropped it because the address does not belong to the family of this socket, or has port
   * 0.
   */
  readonly unaddressed: number
  /** `send` dropped it because the system accepts no more at the moment. */
  readonly queueFull: number
  /** It arrived before `attach`, when too many were already waiting. */
  readonly unattached: number
  /** The number of errors that the system has reported, for sending and receiving. */
  readonly errors: number
}

/** A UDP socket. Bytes that are passed to `send` belong to the socket from then on. */
export interface UdpSocket extends DatagramSocket {
  readonly counts: UdpCounts
}

/** The part of a node:dgram socket that is used. */
export interface UdpHandle {
  on(
    event: 'message',
    listener: (bytes: Buffer, from: { readonly address: string; readonly port: number }) => void,
  ): unknown
  on(event: 'error', listener: (error: Error) => void): unknown
  once(event: 'close', listener: () => void): unknown
  send(bytes: Uint8Array, port: number, host: string, sent: (error: Error | null) => void): void
  close(): unknown
  getSendQueueSize(): number
}

export interface UdpSocketParts {
  readonly localAddress: string
  readonly family: 4 | 6
  readonly datagramBytesMax: number
  readonly sendQueueBytesMax: number
  readonly logger: Logger
  /** Datagrams of other hosts are dropped. It applies only to a socket without batches. */
  readonly admits?: (host: string) => boolean
  /** The descriptor of the handle, if the system can move many datagrams at once. */
  readonly batched?: { readonly fd: number; readonly calls: BatchCalls }
}

interface Datagram {
  readonly bytes: Uint8Array
  readonly from: string
}

export class UdpDatagramSocket implements UdpSocket {
  readonly kind = 'datagram' as const
  readonly transport = 'udp'
  readonly localAddress: string
  readonly datagramBytesMax: number
  readonly counts = { tooLarge: 0, unaddressed: 0, queueFull: 0, unattached: 0, errors: 0 }
  readonly #handle: UdpHandle
  readonly #batches: UdpBatches | undefined
  readonly #parts: UdpSocketParts
  readonly #errorLog: SparseLog
  readonly #waiting = new BoundedQueue<Datagram>(udpWaitingDatagramsMax)
  readonly #peers = new Map<string, UdpEndpoint | undefined>()
  #handlers: DatagramHandlers | undefined
  /** False while datagrams from before `attach` still have to be delivered. */
  #isFlowing = false
  #isGone = false
  #closing: Promise<void> | undefined

  /** `handle` has to be bound. It belongs to this object from then on. */
  constructor(handle: UdpHandle, parts: UdpSocketParts) {
    const { localAddress } = parts
    this.localAddress = localAddress
    this.datagramBytesMax = parts.datagramBytesMax
    this.#handle = handle
    this.#parts = parts
    this.#errorLog = new SparseLog(parts.logger, 'transport_datagram_error', { localAddress })
    const { batched } = parts
    this.#batches = batched && new UdpBatches(batched.fd, batched.calls, this.#pass)
    handle.on('message', (bytes, { address, port }) => {
      if (parts.admits?.(address) !== false) this.#receive(bytes, udpAddress(address, port))
      this.#batches?.receive(this.#receive)
    })
    handle.on('error', this.#fail)
  }

  attach(handlers: DatagramHandlers): void {
    if (this.#handlers !== undefined) throw attachedTwiceError()
    this.#handlers = handlers
    setImmediate(this.#flow)
  }

  send(bytes: Uint8Array, to: string): boolean {
    if (this.#closing !== undefined) return false
    if (bytes.length > this.datagramBytesMax) {
      this.counts.tooLarge += 1
      return false
    }
    const peer = this.#peer(to)
    if (peer === undefined) {
      this.counts.unaddressed += 1
      return false
    }
    const queuedBytes = this.#handle.getSendQueueSize()
    if (queuedBytes + bytes.length > this.#parts.sendQueueBytesMax) {
      this.counts.queueFull += 1
      return false
    }
    // While the system has no room, node:dgram waits for it and keeps the order.
    if (queuedBytes === 0 && this.#batches !== undefined) this.#batches.send(bytes, peer)
    else this.#pass(bytes, peer)
    return true
  }

  close(): Promise<void> {
    this.#batches?.close()
    this.#closing ??= new Promise((resolve) => {
      this.#handle.once('close', () => {
        this.#isGone = true
        this.#waiting.clear()
        if (this.#isFlowing) this.#handlers?.closed()
        resolve()
      })
      this.#handle.close()
    })
    return this.#closing
  }

  readonly #pass = (bytes: Uint8Array, { host, port }: UdpEndpoint): void => {
    this.#handle.send(bytes, port, host, this.#sent)
  }

  readonly #sent = (error: Error | null): void => {
    // Closing the socket drops what is still queued, so these errors are expected.
    if (error !== null && this.#closing === undefined) this.#fail(error)
  }

  readonly #fail = (error: Error): void => {
    this.counts.errors += 1
    this.#errorLog.note({ error: systemCode(error) ?? error.message })
  }

  /** Delivers what has arrived before `attach`, in a turn of its own. */
  readonly #flow = (): void => {
    this.#isFlowing = true
    for (let left = this.#waiting.size; left > 0; left -= 1) {
      const datagram = this.#waiting.shift()
      if (datagram === undefined || this.#closing !== undefined) break
      this.#deliver(datagram.bytes, datagram.from)
    }
    if (this.#isGone) this.#handlers?.closed()
  }

  readonly #receive = (bytes: Uint8Array, from: string): void => {
    if (this.#closing !== undefined) return
    if (this.#isFlowing) this.#deliver(bytes, from)
    else if (!this.#waiting.push({ bytes, from })) this.counts.unattached += 1
  }

  /** Anyone can send a datagram, so what its receiver throws ends only that datagram. */
  #deliver(bytes: Uint8Array, from: string): void {
    try {
      this.#handlers?.message(bytes, from)
    } catch (error) {
      this.#fail(isError(error) ? error : new Error(String(error)))
    }
  }

  /**
   * Returns undefined if this socket cannot send there. The result is remembered, because parsing
   * an address costs more than sending to it.
   */
  #peer(to: string): UdpEndpoint | undefined {
    const known = this.#peers.get(to)
    if (known !== undefined || this.#peers.has(to)) return known
    const read = udpEndpoint(to)
    const isUsable = read.ok && read.value.family === this.#parts.family && read.value.port !== 0
    const peer = isUsable ? read.value : undefined
    if (this.#peers.size >= udpPeersRemembered) this.#peers.clear()
    this.#peers.set(to, peer)
    return peer
  }
}
