// The cipher suites of TLS 1.3 (RFC 8446 §B.4), and the encryption of records with them (§5.2).

import { createCipheriv, createDecipheriv } from 'node:crypto'
import { type Aead, aes256Gcm, chacha20Poly1305, wipe } from '@myelin/crypto'
import { expandLabel, type TlsHash } from './key-schedule.ts'

export interface CipherSuite {
  readonly name: string
  readonly cipher: Pick<Aead, 'sealInto' | 'open'>
  readonly keyBytes: 16 | 32
  readonly hash: TlsHash
}

export const tagBytes = 16
const ivBytes = 12
const tagLength = { authTagLength: tagBytes }

/** Nothing else in Myelin uses keys of 128 bits. */
const aes128Gcm: CipherSuite['cipher'] = {
  sealInto: (key, nonce, plain, header, target, offset) => {
    const cipher = createCipheriv('aes-128-gcm', key, nonce, tagLength).setAAD(header)
    target.set(cipher.update(plain), offset)
    cipher.final()
    target.set(cipher.getAuthTag(), offset + plain.length)
    return plain.length + tagBytes
  },
  open: (key, nonce, sealed, header) => {
    const decipher = createDecipheriv('aes-128-gcm', key, nonce, tagLength).setAAD(header)
    decipher.setAuthTag(sealed.subarray(-tagBytes))
    const plain = decipher.update(sealed.subarray(0, -tagBytes))
    try {
      decipher.final()
      return plain
    } catch {
      return undefined
    }
  },
}

export const cipherSuites: ReadonlyMap<number, CipherSuite> = new Map([
  [0x1301, { name: 'TLS_AES_128_GCM_SHA256', cipher: aes128Gcm, keyBytes: 16, hash: 'sha256' }],
  [0x1302, { name: 'TLS_AES_256_GCM_SHA384', cipher: aes256Gcm, keyBytes: 32, hash: 'sha384' }],
  [
    0x1303,
    {
      name: 'TLS_CHACHA20_POLY1305_SHA256',
      cipher: chacha20Poly1305,
      keyBytes: 32,
      hash: 'sha256',
    },
  ],
] satisfies [number, CipherSuite][])

/** The key of one direction. It counts its records, so each of them has to pass here once. */
export class RecordKey {
  readonly #suite: CipherSuite
  readonly #secret: Uint8Array
  readonly #key: Uint8Array
  readonly #iv: Uint8Array
  readonly #nonce = new Uint8Array(ivBytes)
  #count = 0

  /** Takes over the traffic secret. */
  constructor(suite: CipherSuite, secret: Uint8Array) {
    this.#suite = suite
    this.#secret = secret
    this.#key = expandLabel(suite.hash, secret, 'key', suite.keyBytes)
    this.#iv = expandLabel(suite.hash, secret, 'iv', ivBytes)
  }

  /** Records that were encrypted with this key. */
  get count(): number {
    return this.#count
  }

  /** Encrypts the body of a record where it is. Its last 16 bytes are the room for the tag. */
  seal(header: Uint8Array, body: Uint8Array): void {
    const plain = body.subarray(0, -tagBytes)
    this.#suite.cipher.sealInto(this.#key, this.#next(), plain, header, body, 0)
  }

  /** Returns undefined if the record was changed. */
  open(header: Uint8Array, sealed: Uint8Array): Uint8Array | undefined {
    if (sealed.length < tagBytes) return undefined
    return this.#suite.cipher.open(this.#key, this.#next(), sealed, header)
  }

  /** The key after a KeyUpdate (§7.2). This one is wiped. */
  successor(): RecordKey {
    const { hash } = this.#suite
    const next = expandLabel(hash, this.#secret, 'traffic upd', this.#secret.length)
    this[Symbol.dispose]()
    return new RecordKey(this.#suite, next)
  }

  [Symbol.dispose](): void {
    wipe(this.#secret)
    wipe(this.#key)
  }

  /** §5.3: the IV XOR the number of the record. */
  #next(): Uint8Array {
    const nonce = this.#nonce
    nonce.set(this.#iv)
    for (let i = ivBytes - 1, left = this.#count; left > 0; i -= 1) {
      nonce[i] = (nonce[i] as number) ^ (left % 256)
      left = Math.floor(left / 256)
    }
    this.#count += 1
    return nonce
  }
}
