// The static key of an agent in FIPS mode: a key of P-256 that fits wherever one of X25519 is stored
// or sent. Its public key is the x-coordinate alone (RFC 6090 §4.2), 32 bytes. Keys are generated
// until y is even and the top bit of the last byte is set, which no X25519 public key has (RFC 7748
// §5). So a record, a join token or a remembered peer tells its curve, in a form that every version
// can store and pass on. One key in four fits.

import { concatBytes, inspectCustom, type Random } from '@myelin/base'
import { CryptoError } from '../errors.ts'
import { x25519Bytes } from '../limits.ts'
import { redacted, wipe } from '../secrets/secret.ts'
import { importP256, importP256Secret, P256KeyPair, pointOf } from './p256.ts'
import { X25519KeyPair } from './x25519.ts'

/** Whether a static public key of 32 bytes is one of P-256. */
export function isP256Static(staticKey: Uint8Array): boolean {
  return (staticKey[x25519Bytes - 1] ?? 0) >= 0x80
}

/** Returns the uncompressed point of a static key; undefined if it is none of P-256. */
export function p256PointOf(staticKey: Uint8Array): Uint8Array | undefined {
  const key = isP256Static(staticKey) && importP256(concatBytes(Uint8Array.of(2), staticKey))
  return key ? pointOf(key) : undefined
}

/**
 * A static key of P-256. It has the sizes and methods of an `X25519KeyPair`, and extends that class
 * so that the keys of all agents have one type. It agrees only with keys of its own kind.
 */
export class P256StaticKey extends X25519KeyPair {
  /** The same key with its whole point, for Noise. It is disposed with this one. */
  readonly pair: P256KeyPair

  private constructor(secret: Uint8Array, pair: P256KeyPair) {
    super(importP256Secret(secret), pair.publicKey.slice(1, 1 + x25519Bytes))
    this.pair = pair
  }

  static override generate(random: Random): P256StaticKey {
    for (;;) {
      using pair = P256KeyPair.generate(random)
      if (!fits(pair.publicKey)) continue
      const secret = pair.exportSecret()
      const key = P256StaticKey.fromSecret(secret)
      wipe(secret)
      return key
    }
  }

  /** Reads what `exportSecret` has returned. The bytes still belong to the caller. */
  static override fromSecret(secret: Uint8Array): P256StaticKey {
    const pair = P256KeyPair.fromSecret(secret)
    if (fits(pair.publicKey)) return new P256StaticKey(secret, pair)
    const message = 'this P-256 secret was not generated as a static key; generate another'
    throw new CryptoError('CRYPTO_KEY_INVALID', message, { kind: 'usage' })
  }

  override agree(peerPublic: Uint8Array): Uint8Array | undefined {
    const point = p256PointOf(peerPublic)
    return point && this.pair.agree(point)
  }

  override [Symbol.dispose](): void {
    super[Symbol.dispose]()
    this.pair[Symbol.dispose]()
  }

  override [inspectCustom](): string {
    return `P256StaticKey ${redacted}`
  }
}

function fits(point: Uint8Array): boolean {
  return isP256Static(point.subarray(1)) && (point.at(-1) as number) % 2 === 0
}
