// The inner keys of HTX 1.1 (§5.3). Each direction has a key and a nonce salt. The text leaves open how the
// Noise handshake takes part; in our profile it does, so a proxy that ends the outer TLS connection learns
// nothing.

import { ByteWriter, utf8Encode } from '@myelin/base'
import { chacha20Poly1305, hkdfExpand, hkdfExtract, wipe } from '@myelin/crypto'
import type { HtxProfile } from './profiles.ts'

/** Limits for one key. */
const keyLimits = { frames: 2 ** 16, bytes: 8 * 2 ** 30, ms: 3_600_000 } as const

/** HKDF-Expand-Label of TLS 1.3 (RFC 8446 §7.1) without context. */
function expandLabel(secret: Uint8Array, label: string, length: number): Uint8Array {
  const text = utf8Encode(`tls13 ${label}`)
  const info = new ByteWriter(32).u16(length).u8(text.length).put(text).u8(0).finish()
  return hkdfExpand('sha256', secret, info, length)
}

/** `noise` are the two keys of the handshake. Without them, the keys are literally those of the text. */
export function innerSecrets(
  exporter: Uint8Array,
  noise?: Uint8Array,
): { readonly client: Uint8Array; readonly server: Uint8Array } {
  const secret = noise === undefined ? exporter : hkdfExtract('sha256', noise, exporter)
  const both = expandLabel(secret, 'htx inner v1', 64)
  return { client: both.subarray(0, 32), server: both.subarray(32) }
}

/** One frame is left for the one that replaces the key. */
export function isKeySpent(frames: number, bytes: number, ageMs: number): boolean {
  return frames >= keyLimits.frames - 1 || bytes >= keyLimits.bytes || ageMs >= keyLimits.ms
}

/** One direction of a connection. */
export class InnerKey implements Disposable {
  readonly #profile: HtxProfile
  readonly #nonce = new Uint8Array(12)
  #key: Uint8Array
  #salt: Uint8Array
  #frames = 0
  #bytes = 0
  #sinceMs: number

  /** Takes over the key. */
  constructor(key: Uint8Array, profile: HtxProfile, nowMs: number) {
    this.#profile = profile
    this.#key = key
    this.#salt = profile.nonceSalt(key)
    this.#sinceMs = nowMs
  }

  /** Whether the next frame has to be the one that replaces the key. */
  isSpent(nowMs: number): boolean {
    return isKeySpent(this.#frames, this.#bytes, nowMs - this.#sinceMs)
  }

  /** Writes ciphertext and tag to `target`. */
  sealInto(plain: Uint8Array, associated: Uint8Array, target: Uint8Array): void {
    this.#bytes += plain.length
    chacha20Poly1305.sealInto(this.#key, this.#next(), plain, associated, target, 0)
  }

  open(sealed: Uint8Array, associated: Uint8Array): Uint8Array | undefined {
    return chacha20Poly1305.open(this.#key, this.#next(), sealed, associated)
  }

  /** Both sides do this at the same frame. The old key is wiped. */
  update(transcript: Uint8Array, nowMs: number): void {
    const next = this.#profile.nextKey(this.#key, transcript)
    wipe(this.#key)
    this.#key = next
    this.#salt = this.#profile.nonceSalt(next)
    this.#frames = 0
    this.#bytes = 0
    this.#sinceMs = nowMs
  }

  [Symbol.dispose](): void {
    wipe(this.#key)
  }

  /** The salt XOR the number of the frame in little-endian, in the first 8 bytes. */
  #next(): Uint8Array {
    const nonce = this.#nonce
    nonce.set(this.#salt)
    for (let i = 0, left = this.#frames; left > 0; i += 1) {
      nonce[i] = (nonce[i] as number) ^ (left % 256)
      left = Math.floor(left / 256)
    }
    this.#frames += 1
    return nonce
  }
}
