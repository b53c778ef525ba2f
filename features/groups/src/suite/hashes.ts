// HMAC, HKDF (RFC 5869) and digests for the three hashes of MLS cipher suites (RFC 9420 §17.1).

import { concatBytes } from '@myelin/base'
import { equalConstantTime, hmac as fastHmac, type HpkeKdf, wipe } from '@myelin/crypto'
import { createHmac, hash as hashOnce } from '#platform'

export type SuiteHash = 'sha256' | 'sha384' | 'sha512'

export const hashBytes: Readonly<Record<SuiteHash, number>> = { sha256: 32, sha384: 48, sha512: 64 }

export function digest(hash: SuiteHash, data: Uint8Array): Uint8Array {
  return new Uint8Array(hashOnce(hash, data, 'buffer'))
}

/** Returns the HMAC of the joined `parts`. With the salt as its key, this is also HKDF-Extract. */
export function hmac(hash: SuiteHash, key: Uint8Array, ...parts: Uint8Array[]): Uint8Array {
  if (hash !== 'sha384') return fastHmac(hash, key, ...parts)
  const mac = createHmac(hash, key)
  for (const part of parts) mac.update(part)
  return new Uint8Array(mac.digest())
}

export function kdfOf(hash: SuiteHash): HpkeKdf {
  return {
    extract: (...input) => hmac(hash, ...input),
    expand: (...input) => expand(hash, ...input),
  }
}

export function isMac(hash: SuiteHash, key: Uint8Array, mac: Uint8Array, data: Uint8Array) {
  return equalConstantTime(hmac(hash, key, data), mac)
}

/** HKDF-Expand, RFC 5869 §2.3. */
export function expand(
  hash: SuiteHash,
  prk: Uint8Array,
  info: Uint8Array,
  length: number,
): Uint8Array {
  if (length <= hashBytes[hash]) {
    const block = hmac(hash, prk, info, Uint8Array.of(1))
    const out = block.slice(0, length)
    wipe(block)
    return out
  }
  const blocks: Uint8Array[] = []
  for (let made = 0, counter = 1; made < length; made += hashBytes[hash], counter += 1) {
    const last = blocks.at(-1) ?? new Uint8Array(0)
    blocks.push(hmac(hash, prk, last, info, Uint8Array.of(counter)))
  }
  const all = concatBytes(...blocks)
  const out = all.slice(0, length)
  for (const secret of [all, ...blocks]) wipe(secret)
  return out
}
