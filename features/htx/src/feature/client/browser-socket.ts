// The TLS client that resembles a browser, as a stream over a TCP connection.

import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { describeError } from '@myelin/base'
import type { HandshakeConfig } from '../../tls/handshake-config.ts'
import type { SessionTicket } from '../../tls/session-ticket.ts'
import { TlsClient } from '../../tls/tls-client.ts'
import type { TlsFailure } from '../../tls/tls-events.ts'
import { returnBuffer, takeBuffer } from '../buffer-pool.ts'

/**
 * From this size on, the writes of one turn share a system call. Shorter ones leave at once, so that a handshake
 * has the packets of a browser.
 */
const bulkBytes = 16_384

type Done = (error?: Error | null) => void

export interface BrowserSocketOptions extends HandshakeConfig {
  onTicket(ticket: SessionTicket): void
}

/** Emits `secureConnect` after the handshake. Destroying it destroys the TCP connection. */
export class BrowserSocket extends Duplex {
  readonly #socket: Socket
  readonly #tls: TlsClient
  /** Called when the next records have left. */
  #sent: Done | undefined
  #isSecure = false
  #isEnded = false

  constructor(socket: Socket, { onTicket, ...config }: BrowserSocketOptions) {
    super({ allowHalfOpen: true })
    this.#socket = socket
    this.#tls = new TlsClient(config, {
      write: (bytes) => this.#write(bytes),
      room: takeBuffer,
      opened: () => {
        this.#isSecure = true
        this.emit('secureConnect')
      },
      data: (bytes) => {
        if (!this.push(bytes)) socket.pause()
      },
      ticket: onTicket,
      ended: (failure) => {
        this.#isEnded = true
        if (failure === undefined) this.push(null)
        else this.destroy(errorOf(failure))
      },
    })
    socket.on('connect', () => this.#tls.start())
    socket.on('data', (chunk: Uint8Array) => this.#tls.receive(chunk))
    socket.on('error', (error) => this.destroy(error))
    // After the farewell of TLS, what has arrived may still be read.
    socket.on('close', () => {
      if (!this.#isEnded) this.destroy(this.#isSecure ? undefined : resetError())
    })
  }

  /** The protocol that the site has chosen. */
  get protocol(): string | undefined {
    return this.#tls.protocol
  }

  get unsentBytes(): number {
    return this.#socket.writableLength
  }

  /** Encrypts the parts at once, past the queue of the stream. Calls `done` when they have left. */
  send(parts: readonly Uint8Array[], done?: Done): void {
    if (!this.#tls.isOpen) {
      done?.(new Error('the TLS connection is not open'))
      return
    }
    this.#sent = done
    this.#tls.send(parts)
  }

  exportKey(label: string, length: number): Uint8Array {
    return this.#tls.exportKey(label, length)
  }

  /** Encrypts with a new key from here on. */
  updateKey(): void {
    this.#tls.updateKey()
  }

  override _read(): void {
    this.#socket.resume()
  }

  override _write(chunk: Uint8Array, _: BufferEncoding, done: Done): void {
    this.send([chunk], done)
  }

  override _writev(chunks: readonly { readonly chunk: Uint8Array }[], done: Done): void {
    this.send(
      chunks.map(({ chunk }) => chunk),
      done,
    )
  }

  override _final(done: Done): void {
    this.#tls.close()
    this.#socket.end(() => done())
  }

  override _destroy(error: Error | null, done: Done): void {
    // An alert may still have to leave.
    if (error === null) this.#socket.destroy()
    else this.#socket.destroySoon()
    this.#tls[Symbol.dispose]()
    done(error)
  }

  #write(records: Uint8Array): void {
    const done = this.#sent
    this.#sent = undefined
    const socket = this.#socket
    if (!socket.writable) {
      done?.(resetError())
      return
    }
    if (records.length >= bulkBytes && socket.writableCorked === 0) {
      socket.cork()
      process.nextTick(() => socket.uncork())
    }
    socket.write(records, (error) => {
      if (!error) returnBuffer(records)
      done?.(error)
    })
  }
}

/** With the codes of Node.js, by which the transports explain errors. */
function errorOf({ alert, reason, isRemote, cause }: TlsFailure): Error {
  const code = alert === 'certificate_unknown' && !isRemote ? 'CERT_UNTRUSTED' : 'EPROTO'
  const detail = cause === undefined ? '' : ` (${describeError(cause)})`
  return Object.assign(new Error(`TLS ${alert}: ${reason}${detail}`, { cause }), { code })
}

/** What Node.js reports if a site hangs up during the handshake. */
function resetError(): Error {
  const message = 'the site ended the connection before it was secure'
  return Object.assign(new Error(message), { code: 'ECONNRESET' })
}
