// The sender of Hybrid Public Key Encryption (RFC 9180) in base mode with X25519 and HKDF-SHA256, as ECH
// needs it: one context seals the ClientHello, and a second one after a retry.

import { type CipherGCMTypes, createCipheriv } from 'node:crypto'
import { ByteWriter, concatBytes, emptyBytes, type Random, utf8Encode } from '@myelin/base'
import { hpkeExpand, hpkeExtract, hpkeSecrets, wipe, X25519KeyPair } from '@myelin/crypto'

/** §7.3, by number. */
const aeads: ReadonlyMap<number, { readonly cipher: string; readonly keyBytes: number }> = new Map([
  [1, { cipher: 'aes-128-gcm', keyBytes: 16 }],
  [2, { cipher: 'aes-256-gcm', keyBytes: 32 }],
  [3, { cipher: 'chacha20-poly1305', keyBytes: 32 }],
])
const x25519Kem = 0x0020
const sha256Kdf = 1
const nonceBytes = 12
const tagBytes = 16

export const hpkeTagBytes = tagBytes

export interface HpkeRecipient {
  readonly publicKey: Uint8Array
  readonly info: Uint8Array
  readonly aead: number
}

export function isHpkeKnown(kem: number, kdf: number, aead: number): boolean {
  return kem === x25519Kem && kdf === sha256Kdf && aeads.has(aead)
}

export class HpkeSender {
  readonly encapsulated: Uint8Array
  readonly #cipher: string
  readonly #key: Uint8Array
  readonly #nonce: Uint8Array
  #count = 0

  /** Throws if the public key is not valid. */
  constructor({ publicKey, info, aead }: HpkeRecipient, random: Random) {
    const facts = aeads.get(aead)
    using pair = X25519KeyPair.generate(random)
    const shared = pair.agree(publicKey)
    if (facts === undefined || shared === undefined) throw new TypeError('the ECH key is not valid')
    this.encapsulated = pair.publicKey
    // §4.1.
    const kem = concatBytes(utf8Encode('KEM'), numbers(x25519Kem))
    const context = concatBytes(pair.publicKey, publicKey)
    const extracted = hpkeExtract(kem, emptyBytes, 'eae_prk', shared)
    const secret = hpkeExpand(kem, extracted, 'shared_secret', { info: context, length: 32 })
    const suite = concatBytes(utf8Encode('HPKE'), numbers(x25519Kem, sha256Kdf, aead))
    const { key, baseNonce } = hpkeSecrets(suite, secret, { info, keyBytes: facts.keyBytes })
    this.#cipher = facts.cipher
    this.#key = key
    this.#nonce = baseNonce
    for (const used of [shared, extracted]) wipe(used)
  }

  seal(associated: Uint8Array, plain: Uint8Array): Uint8Array {
    const nonce = this.#nonce.slice()
    nonce[nonceBytes - 1] = (nonce[nonceBytes - 1] as number) ^ this.#count
    this.#count += 1
    const options = { authTagLength: tagBytes }
    const cipher = createCipheriv(this.#cipher as CipherGCMTypes, this.#key, nonce, options)
    cipher.setAAD(associated)
    const sealed = [cipher.update(plain), cipher.final()]
    return concatBytes(...sealed, cipher.getAuthTag())
  }
}

function numbers(...values: readonly number[]): Uint8Array {
  const writer = new ByteWriter(8)
  for (const value of values) writer.u16(value)
  return writer.finish()
}
