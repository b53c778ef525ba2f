// The suites that bring their own cipher or key derivation (spec/session-protocol.md §4).
// They are given to a session in its abilities, so an agent that uses neither does not load them.

import { utf8Encode } from '@myelin/base'
import { type Aead, aead, hkdfExpand, sha256, wipe } from '@myelin/crypto'
import { blake3Keyed } from '@myelin/crypto/blake3'
import { SessionError } from '../errors.ts'
import type { RecordScheme } from '../negotiation.ts'
import { ivBytes, keyBytes } from './traffic-secrets.ts'

const tagBytes = 16
const markBytes = 8
const cipherName = /^[a-z0-9][a-z0-9.+-]{0,63}$/i

/** Returns the suite `aes-256-gcm+blake3`, whose keys are derived with keyed BLAKE3. */
export function blake3Scheme(): RecordScheme {
  return { suite: 'aes-256-gcm+blake3', cipher: aead('aes-256-gcm'), expand: blake3Keyed, mark: [] }
}

/**
 * Returns the suite `own` with a cipher of yours. Peers choose it only if their ciphers have the same
 * name. Throws `SESSION_OPTION` if the cipher has other lengths than a session needs, or fails a short test.
 */
export function ownScheme(given: Aead<string>): RecordScheme {
  const problem = problemOfShape(given) ?? problemInUse(given)
  if (problem !== undefined) {
    const message = `this cipher cannot be used: ${problem}; test it with aeadCompliance of myelin/compliance`
    throw new SessionError('SESSION_OPTION', message, { kind: 'usage' })
  }
  const digest = sha256(utf8Encode(given.name)).subarray(0, markBytes)
  return {
    suite: 'own',
    cipher: fitted(given),
    expand: (secret, label, bytes) => hkdfExpand('sha256', secret, label, bytes),
    mark: [...digest].map((byte) => byte | 0x80),
  }
}

function problemOfShape(cipher: Aead<string>): string | undefined {
  if (typeof cipher?.name !== 'string' || !cipherName.test(cipher.name))
    return 'its name must have 1 to 64 letters, digits, dots, pluses or hyphens'
  if (cipher.keyBytes !== keyBytes) return `its key must have ${keyBytes} bytes`
  if (cipher.tagBytes !== tagBytes) return `its tag must have ${tagBytes} bytes`
  const isNonceFit = Number.isInteger(cipher.nonceBytes) && cipher.nonceBytes >= ivBytes
  return isNonceFit ? undefined : `its nonce must have at least ${ivBytes} bytes`
}

/** Finds a cipher that is wired wrongly. It says nothing about the strength of its algorithm. */
function problemInUse(given: Aead<string>): string | undefined {
  const cipher = fitted(given)
  const inputs = [keyBytes, ivBytes, 64, 8].map((bytes, at) => new Uint8Array(bytes).fill(at + 1))
  const [key, nonce, plain, ad] = inputs as [Uint8Array, Uint8Array, Uint8Array, Uint8Array]
  const sealed = new Uint8Array(plain.length + tagBytes)
  try {
    cipher.sealInto(key, nonce, plain, ad, sealed, 0)
  } catch {
    return 'its sealInto throws'
  }
  const isPlain = (bytes: Uint8Array | undefined) => bytes?.join() === plain.join()
  if (isPlain(sealed.subarray(0, plain.length))) return 'it does not encrypt'
  if (!isPlain(cipher.open(key, nonce, sealed, ad))) return 'it does not open what it has sealed'
  for (const [what, bytes] of Object.entries({ key, nonce, ciphertext: sealed, header: ad })) {
    bytes[0] = (bytes[0] as number) ^ 1
    if (cipher.open(key, nonce, sealed, ad) !== undefined) return `it accepts a changed ${what}`
    bytes[0] = (bytes[0] as number) ^ 1
  }
  return undefined
}

/** Pads the nonces of records with zeros on the left, and takes an exception of `open` as a refusal. */
function fitted(cipher: Aead<string>): Aead<string> {
  const withNonce = <T>(short: Uint8Array, use: (nonce: Uint8Array) => T): T => {
    const nonce = new Uint8Array(cipher.nonceBytes)
    nonce.set(short, nonce.length - ivBytes)
    try {
      return use(nonce)
    } finally {
      wipe(nonce)
    }
  }
  return {
    name: cipher.name,
    keyBytes,
    nonceBytes: ivBytes,
    tagBytes,
    seal: (key, short, plain, ad) => withNonce(short, (n) => cipher.seal(key, n, plain, ad)),
    sealInto: (key, short, plain, ad, target, offset) =>
      withNonce(short, (n) => cipher.sealInto(key, n, plain, ad, target, offset)),
    open(key, short, sealed, ad) {
      try {
        const plain = withNonce(short, (n) => cipher.open(key, n, sealed, ad))
        return plain instanceof Uint8Array ? plain : undefined
      } catch {
        return undefined
      }
    },
  }
}
