// The evidence that a FIPS provider is in use, and self-tests of Myelin's calls of it. `getFips()` is
// no evidence: after `setFips(true)` it returns 1 without any provider, and then nothing computes.

import { hexEncode, type Random, utf8Encode } from '@myelin/base'
import { createCipheriv } from '#platform'
import { aes256Gcm } from './ciphers/aead.ts'
import { CryptoError } from './errors.ts'
import { isFipsMode } from './fips-mode.ts'
import { hkdf, hmac, sha256 } from './hashes/kdf.ts'
import { Ed25519KeyPair, verifyEd25519 } from './public-keys/ed25519.ts'
import { encapsulateMlKem768, MlKem768KeyPair } from './public-keys/mlkem.ts'
import { P256KeyPair } from './public-keys/p256.ts'
import { equalConstantTime } from './secrets/equal.ts'

const remedy =
  'install the FIPS provider of OpenSSL 3.5 or newer (Debian 13: openssl-provider-fips), and set NODE_OPTIONS="--enable-fips --openssl-config=FILE"; docs/guides/access/fips.md shows the file'

const bytes = (length: number, value = 0) => new Uint8Array(length).fill(value)
const isSame = (a: Uint8Array | undefined, b: Uint8Array | undefined) =>
  a !== undefined && b !== undefined && equalConstantTime(a, b)

const selfTests: Readonly<Record<string, (random: Random) => boolean>> = {
  // FIPS 180-2, appendix B.1.
  'SHA-256': () =>
    hexEncode(sha256(utf8Encode('abc'))) ===
    'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad',
  // RFC 4231 §4.2.
  HMAC: () =>
    hexEncode(hmac('sha256', bytes(20, 0x0b), utf8Encode('Hi There'))) ===
    'b0344c61d8db38535ca8afceaf0bf12b881dc200c9833da726e9376c2e32cff7',
  // RFC 5869, appendix A.3.
  HKDF: () =>
    hexEncode(hkdf('sha256', bytes(22, 0x0b), bytes(0), bytes(0), 32)) ===
    '8da4e775a563c18f715f802a063c5a31b8a11f5c5ee1879ec3454e5f3c738d2d',
  // Test case 14 of the specification of GCM (McGrew and Viega).
  'AES-256-GCM': () =>
    hexEncode(aes256Gcm.seal(bytes(32), bytes(12), bytes(16), bytes(0))) ===
    'cea7403d4d606b6e074ec5d3baf39d18d0d1c8a799996bf0265b98b5d48ab919',
  Ed25519: (random) => {
    using pair = Ed25519KeyPair.generate(random)
    const verifies = (value: number) =>
      verifyEd25519(pair.publicKey, bytes(8, value), pair.sign(bytes(8)))
    return verifies(0) && !verifies(1)
  },
  'P-256': (random) => {
    using one = P256KeyPair.generate(random)
    using other = P256KeyPair.generate(random)
    return isSame(one.agree(other.publicKey), other.agree(one.publicKey))
  },
  'ML-KEM-768': (random) => {
    using pair = MlKem768KeyPair.generate(random)
    const sent = encapsulateMlKem768(pair.publicKey)
    return isSame(sent && pair.decapsulate(sent.ciphertext), sent?.sharedSecret)
  },
}

/** Returns the names of the algorithms that have passed. Throws `CRYPTO_FIPS_PROVIDER`. */
export function testFipsProvider(random: Random): readonly string[] {
  if (!isFipsMode()) throw providerError('this Node.js was not started with one')
  for (const [name, test] of Object.entries(selfTests))
    if (!passes(() => test(random)))
      throw providerError(`none is loaded, or it lacks ${name} or fails its self-test`)
  const options = { authTagLength: 16 }
  if (passes(() => createCipheriv('chacha20-poly1305', bytes(32), bytes(12), options)))
    throw providerError('OpenSSL still offers ChaCha20-Poly1305, which none has')
  return Object.keys(selfTests)
}

function passes(test: () => unknown): boolean {
  try {
    return Boolean(test())
  } catch {
    return false
  }
}

function providerError(why: string): CryptoError {
  const message = `FIPS mode needs a FIPS provider of OpenSSL, but ${why}; ${remedy}`
  return new CryptoError('CRYPTO_FIPS_PROVIDER', message, { kind: 'usage' })
}
