// The key that the agents of a broker share. It seals all that they store, and hides the names of jobs and topics.
//
//   sealed = nonce(24) ‖ XChaCha20-Poly1305(value), bound to the kind of the value, and to where it belongs
//
// The nonce is an HMAC of the value and what it is bound to, so a write that is repeated has the same bytes.

import { readFile } from 'node:fs/promises'
import { concatBytes, hexEncode, utf8Encode, utf8EncodePooled } from '@myelin/base'
import { hkdf, hmac, wipe, xchacha20Poly1305 } from '@myelin/crypto'
import { EngineError } from '../errors.ts'
import { brokerKeyLengthMin } from '../limits.ts'

const { nonceBytes, keyBytes } = xchacha20Poly1305
const kept = { jobs: 'queues', topics: 'topics' } as const

/** Also the group of the setting `keyFile`. */
export type BrokerUse = keyof typeof kept

export class BrokerKey {
  readonly #sealing: Uint8Array
  readonly #nonces: Uint8Array
  readonly #naming: Uint8Array

  /** `space` is the name in the address, so that nothing can be moved from one to another. */
  constructor(secret: Uint8Array, space: string, use: BrokerUse) {
    const derive = (purpose: string) =>
      hkdf('sha256', secret, utf8Encode(space), utf8Encode(`myelin ${use} 1 ${purpose}`), keyBytes)
    this.#sealing = derive('sealing')
    this.#nonces = derive('nonces')
    this.#naming = derive('naming')
  }

  /** Throws `ENGINE_OPTION`. */
  static async read(path: string | undefined, space: string, use: BrokerUse): Promise<BrokerKey> {
    const making = `make one with "openssl rand -hex 32 > ${use}.key", and give it to all its agents`
    const fault = (message: string) => new EngineError('ENGINE_OPTION', message, { kind: 'usage' })
    if (path === undefined)
      throw fault(`${kept[use]} in a broker need a key in ${use}.keyFile; ${making}`)
    const bytes = await readFile(path).catch(({ code }: NodeJS.ErrnoException) => {
      // The path may be the key itself, written in the wrong place.
      throw fault(`the file of ${use}.keyFile cannot be read (${code})`)
    })
    const secret = bytes.subarray(0, bytes.findLastIndex((byte) => byte > 0x20) + 1)
    try {
      if (secret.length >= brokerKeyLengthMin) return new BrokerKey(secret, space, use)
      throw fault(
        `the key in ${use}.keyFile has less than ${brokerKeyLengthMin} characters; ${making}`,
      )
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
