// The messages of a handshake so far, of which TLS signs and derives from the hash (RFC 8446 §4.4.1). The
// hash is only known after the first of them.

import { createHash, type Hash } from 'node:crypto'
import { digest, type TlsHash } from './key-schedule.ts'
import { encodeMessage } from './messages/handshake-messages.ts'
import { handshakeTypes } from './messages/handshake-types.ts'

export class Transcript {
  #first: Uint8Array[] = []
  #running: Hash | undefined

  add(message: Uint8Array): void {
    if (this.#running === undefined) this.#first.push(message)
    else this.#running.update(message)
  }

  /** Call it with the hash of the cipher suite that the server has chosen. */
  choose(hash: TlsHash): void {
    if (this.#running !== undefined) return
    this.#running = createHash(hash)
    for (const message of this.#first) this.#running.update(message)
    this.#first = []
  }

  /** The server asks for another ClientHello, so only the hash of the first one counts. */
  retry(hash: TlsHash): void {
    const first = digest(hash, ...this.#first)
    this.#first = [encodeMessage(handshakeTypes.messageHash, first)]
    this.choose(hash)
  }

  /** Returns the hash of all messages, and of `more` after them. */
  hash(more?: Uint8Array): Uint8Array {
    const copy = (this.#running ?? createHash('sha256')).copy()
    if (more !== undefined) copy.update(more)
    return new Uint8Array(copy.digest())
  }
}
