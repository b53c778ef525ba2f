// Chooses the faster of the two record ciphers on this machine. AES-256-GCM is faster on processors
// with AES instructions, and ChaCha20-Poly1305 on others. Node.js cannot tell which kind it is, so
// a short measurement decides. Keys and data are constants, so no secret is involved.

import type { Clock } from '@myelin/base'
import { isFipsMode } from '../fips-mode.ts'
import { aes256Gcm, chacha20Poly1305 } from './aead.ts'

/** Options of `fasterAead`. */
export interface AeadRaceOptions {
  readonly clock: Clock
  /**
   * How often each cipher encrypts 16 KiB. The fastest run counts. The default takes about a
   * millisecond.
   */
  readonly rounds?: number
}

const raceBytes = 16 * 1024

/** Returns the faster cipher, which should come first in a list of offers. */
export function fasterAead({
  clock,
  rounds = 16,
}: AeadRaceOptions): 'aes-256-gcm' | 'chacha20-poly1305' {
  if (isFipsMode()) return 'aes-256-gcm'
  const key = new Uint8Array(32)
  const nonce = new Uint8Array(12)
  const target = new Uint8Array(raceBytes + 16)
  const plaintext = target.subarray(0, raceBytes)
  const ad = new Uint8Array(10)
  let aesMs = Number.POSITIVE_INFINITY
  let chachaMs = Number.POSITIVE_INFINITY
  for (let round = 0; round < rounds; round += 1) {
    const startMs = clock.monotonicMs()
    aes256Gcm.sealInto(key, nonce, plaintext, ad, target, 0)
    const middleMs = clock.monotonicMs()
    chacha20Poly1305.sealInto(key, nonce, plaintext, ad, target, 0)
    aesMs = Math.min(aesMs, middleMs - startMs)
    chachaMs = Math.min(chachaMs, clock.monotonicMs() - middleMs)
  }
  return aesMs < chachaMs ? 'aes-256-gcm' : 'chacha20-poly1305'
}
