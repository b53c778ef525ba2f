// The key that the agents of a broker share. It seals all that they store, and hides the names of jobs.
//
//   sealed = nonce(24) ‖ XChaCha20-Poly1305(value), bound to the kind of the value, its job and its place there
//
// The nonce is an HMAC of the value and what it is bound to, so a write that is repeated has the same bytes.

import { readFile } from 'node:fs/promises'
import { concatBytes, hexEncode, utf8Encode, utf8EncodePooled } from '@myelin/base'
import { hkdf, hmac, wipe, xchacha20Poly1305 } from '@myelin/crypto'
import { jobError } from '../errors.ts'
import { keyLengthMin } from './limits.ts'

const { nonceBytes, keyBytes } = xchacha20Poly1305
const making = 'make one with "openssl rand -hex 32 > jobs.key", and give it to all its agents'

export class QueueKey {
  readonly #sealing: Uint8Array
  readonly #nonces: Uint8Array
  readonly #naming: Uint8Array

  /** `space` is the name in the address, so that nothing can be moved from one to another. */
  constructor(secret: Uint8Array, space: string) {
    const derive = (use: string) =>
      hkdf('sha256', secret, utf8Encode(space), utf8Encode(`myelin jobs 1 ${use}`), keyBytes)
    this.#sealing = derive('sealing')
    this.#nonces = derive('nonces')
    this.#naming = derive('naming')
  }

  /** Throws `JOB_INPUT`. */
  static async read(path: string | undefined, space: string): Promise<QueueKey> {
    if (path === undefined)
      throw jobError('JOB_INPUT', `queues in a broker need a key in jobs.keyFile; ${making}`)
    const bytes = await readFile(path).catch(({ code }: NodeJS.ErrnoException) => {
      // The path may be the key itself, written in the wrong place.
      throw jobError('JOB_INPUT', `the file of jobs.keyFile cannot be read (${code})`)
    })
    const secret = bytes.subarray(0, bytes.findLastIndex((byte) => byte > 0x20) + 1)
    try {
      if (secret.length >= keyLengthMin) return new QueueKey(secret, space)
      const message = `the key in jobs.keyFile has less than ${keyLengthMin} characters; ${making}`
      throw jobError('JOB_INPUT', message)
    } finally {
      wipe(bytes)
    }
  }

  /** A name for the text that only those with the key can work out, as 32 hexadecimal digits. */
  nameOf(text: string): string {
    return hexEncode(hmac('sha256', this.#naming, utf8EncodePooled(text)).subarray(0, 16))
  }

  seal(binding: string, value: Uint8Array): Uint8Array {
    const bound = utf8EncodePooled(`${binding}\0`)
    const nonce = hmac('sha256', this.#nonces, bound, value).subarray(0, nonceBytes)
    return concatBytes(nonce, xchacha20Poly1305.seal(this.#sealing, nonce, value, bound))
  }

  open(binding: string, sealed: Uint8Array | undefined): Uint8Array | undefined {
    if (sealed === undefined || sealed.length < nonceBytes) return undefined
    const [nonce, rest] = [sealed.subarray(0, nonceBytes), sealed.subarray(nonceBytes)]
    return xchacha20Poly1305.open(this.#sealing, nonce, rest, utf8EncodePooled(`${binding}\0`))
  }
}
