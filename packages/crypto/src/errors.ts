// The error class of this package. Errors are only thrown for wrong use by local code. For a peer's
// data, functions return `undefined`, `false` or a Result. Messages never contain key material.

import { MyelinError } from '@myelin/base'

/** The codes of `CryptoError`. */
export type CryptoErrorCode =
  /** OpenSSL has failed although it cannot: there is no memory, or it is another library. */
  | 'CRYPTO_ENGINE'
  /** The process runs in FIPS mode, which does not have the algorithm. */
  | 'CRYPTO_FIPS'
  /** No FIPS provider is in use, or it has failed a self-test. */
  | 'CRYPTO_FIPS_PROVIDER'
  /**
   * The key has the right length, but the algorithm refuses it (a low-order point, a zero scalar).
   */
  | 'CRYPTO_KEY_INVALID'
  /** A key, nonce, seed, context or output has a length that the algorithm does not allow. */
  | 'CRYPTO_LENGTH'
  /** A secret or key was used after it was disposed. */
  | 'CRYPTO_DISPOSED'
  /** A cipher state has used all its nonces. Update the key long before. */
  | 'CRYPTO_NONCE_EXHAUSTED'
  /** A Noise protocol name is malformed or contains an unsupported algorithm. */
  | 'CRYPTO_NOISE_NAME'
  /** A Noise handshake was used out of order or with the wrong keys. */
  | 'CRYPTO_NOISE_STATE'
  /** The payload does not fit into a Noise message of 65,535 bytes. */
  | 'CRYPTO_NOISE_TOO_LONG'

/** Wrong use of a cryptographic function. */
export class CryptoError extends MyelinError<CryptoErrorCode> {}

/** Throws `CRYPTO_LENGTH` unless `bytes` has exactly `length` bytes. */
export function requireLength(bytes: Uint8Array, length: number, what: string): void {
  if (bytes.length !== length) {
    const message = `${what} has ${bytes.length} bytes; pass exactly ${length}`
    throw new CryptoError('CRYPTO_LENGTH', message, { kind: 'usage' })
  }
}

export function disposedError(what: string): CryptoError {
  const message = `${what} was used after it was disposed; keep it until the last use`
  return new CryptoError('CRYPTO_DISPOSED', message, { kind: 'usage' })
}
