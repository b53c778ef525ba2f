// The encrypted stream after the handshake. Each Noise message follows its length in two bytes,
// big-endian, as in plain libp2p Noise.

import type { AbortOptions, MessageStream, StreamCloseEvent } from '@libp2p/interface'
import type { SendResult } from '@libp2p/utils'
import { emptyBytes } from '@myelin/base'
import type { TransportCiphers } from '@myelin/crypto'
import { Libp2pError } from './errors.ts'
import { unreadBytesMax } from './limits.ts'
import { libp2pModules } from './optional-packages.ts'

const { AbstractMessageStream, LengthPrefixedDecoder } = libp2pModules().utils

const lengthBytes = 2
const tagBytes = 16
const plainBytesMax = 65_535 - tagBytes

type Bytes = Parameters<MessageStream['send']>[0]

export class SealedStream extends AbstractMessageStream {
  readonly #stream: MessageStream
  readonly #ciphers: TransportCiphers
  readonly #decoder = new LengthPrefixedDecoder({
    lengthDecoder: decodeU16,
    encodingLength: () => lengthBytes,
    maxBufferSize: unreadBytesMax,
  })

  /** From now on the stream owns the ciphers, and disposes them. */
  constructor(stream: MessageStream, ciphers: TransportCiphers) {
    const { log, inactivityTimeout, maxReadBufferLength, direction } = stream
    super({ log, inactivityTimeout, maxReadBufferLength, direction })
    this.#stream = stream
    this.#ciphers = ciphers
    stream.addEventListener('message', ({ data }) => this.#open(data))
    stream.addEventListener('drain', () => void this.safeDispatchEvent('drain'))
    stream.addEventListener('remoteCloseWrite', () => this.onRemoteCloseWrite())
    stream.addEventListener('close', (event) => this.#closed(event))
    // If the reader is paused, encrypted messages may still wait after the stream has closed.
    stream.addEventListener('end', () => ciphers.receive[Symbol.dispose]())
  }

  override sendData(data: Bytes): SendResult {
    const plain = data.subarray()
    const pieces = Math.ceil(plain.length / plainBytesMax)
    const sealed = new Uint8Array(plain.length + pieces * (lengthBytes + tagBytes))
    let offset = 0
    for (let start = 0; start < plain.length; start += plainBytesMax) {
      const piece = plain.subarray(start, start + plainBytesMax)
      sealed.set(encodeU16(piece.length + tagBytes), offset)
      offset += lengthBytes
      offset += this.#ciphers.send.sealInto(emptyBytes, piece, sealed, offset)
    }
    return { sentBytes: plain.length, canSendMore: this.#stream.send(sealed) }
  }

  override sendReset(error: Error): void {
    this.#stream.abort(error)
  }

  override sendPause(): void {
    this.#stream.pause()
  }

  override sendResume(): void {
    this.#stream.resume()
  }

  override close(options?: AbortOptions): Promise<void> {
    return this.#stream.close(options)
  }

  #open(data: Bytes): void {
    try {
      for (const sealed of this.#decoder.decode(data)) {
        const plain = this.#ciphers.receive.decryptWithAd(emptyBytes, sealed.subarray())
        if (plain === undefined) throw forgedError()
        this.onData(plain)
      }
    } catch (error) {
      this.abort(error as Error)
    }
  }

  #closed({ error, local }: StreamCloseEvent): void {
    if (error === undefined) this.onTransportClosed()
    else if (local === true) this.abort(error)
    else this.onRemoteReset()
    this.#ciphers.send[Symbol.dispose]()
  }
}

export function encodeU16(value: number): Uint8Array {
  return Uint8Array.of(value >>> 8, value)
}
encodeU16.bytes = lengthBytes

/** Throws a RangeError if bytes are missing, which tells the reader of lengths to wait for more. */
export function decodeU16(data: Bytes): number {
  if (data.length < lengthBytes) throw new RangeError('the length is incomplete')
  const [high = 0, low = 0] = data.subarray(0, lengthBytes)
  return high * 256 + low
}
decodeU16.bytes = lengthBytes

function forgedError(): Libp2pError {
  const message = 'a message on the connection was forged or damaged; connect again'
  return new Libp2pError('LIBP2P_PROTOCOL', message, { kind: 'protocol' })
}
