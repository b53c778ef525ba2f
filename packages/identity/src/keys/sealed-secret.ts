// Secrets in a JSON document, either plain or encrypted with a passphrase. argon2id (RFC 9106)
// derives the key, and XChaCha20-Poly1305 encrypts. The other fields of the document are associated
// data, so they cannot be changed. FIPS mode uses PBKDF2 (NIST SP 800-132) and AES-256-GCM instead.

import {
  base64urlDecode,
  base64urlEncode,
  concatBytes,
  err,
  ok,
  type Random,
  type Result,
  utf8Encode,
} from '@myelin/base'
import {
  aes256Gcm,
  derivePassphraseKey,
  isFipsMode,
  pbkdf2,
  pbkdf2IterationsMax,
  pbkdf2IterationsMin,
  pbkdf2SaltBytesMin,
  wipe,
  xchacha20Poly1305,
} from '@myelin/crypto'
import {
  passphraseCost,
  passphraseIterations,
  passphraseMemoryKibMax,
  passphraseParallelismMax,
  passphrasePassesMax,
} from '../limits.ts'

const saltBytes = 16
const saltBytesMin = 8
const tagBytes = 16

interface PassphraseParameters {
  readonly salt: string
  readonly memoryKib: number
  readonly passes: number
  readonly parallelism: number
}

/** The fields of a document that contain a secret. */
export interface SealedSecret {
  /** In base64url: the secret itself, or nonce ‖ ciphertext if `argon2id` or `pbkdf2` is present. */
  readonly secrets: string
  readonly argon2id?: PassphraseParameters
  readonly pbkdf2?: { readonly salt: string; readonly iterations: number }
}

export interface SealOptions {
  /** Without a passphrase, the secret is readable for everyone who can read the document. */
  readonly passphrase: string | undefined
  readonly random: Random
  readonly associatedData: Uint8Array
}

export interface OpenOptions {
  readonly passphrase: string | undefined
  readonly associatedData: Uint8Array
}

export type SealedSecretFault =
  /** The secret is encrypted, but no passphrase was given. */
  | 'passphrase_missing'
  /** The passphrase is wrong, or the document was changed. */
  | 'passphrase_wrong'
  | 'secret_encoding'
  | 'secret_length'
  | 'salt_encoding'

export function sealSecret(secret: Uint8Array, options: SealOptions): SealedSecret {
  const { passphrase, random, associatedData } = options
  if (passphrase === undefined) return { secrets: base64urlEncode(secret) }
  const salt = random.fill(new Uint8Array(saltBytes))
  const isFips = isFipsMode()
  const cipher = isFips ? aes256Gcm : xchacha20Poly1305
  const nonce = random.fill(new Uint8Array(cipher.nonceBytes))
  const key = isFips
    ? pbkdf2(utf8Encode(passphrase), salt, passphraseIterations)
    : derivePassphraseKey(utf8Encode(passphrase), salt, passphraseCost)
  const sealed = cipher.seal(key, nonce, secret, associatedData)
  wipe(key)
  return {
    secrets: base64urlEncode(concatBytes(nonce, sealed)),
    ...(isFips
      ? { pbkdf2: { salt: base64urlEncode(salt), iterations: passphraseIterations } }
      : { argon2id: { salt: base64urlEncode(salt), ...passphraseCost } }),
  }
}

/** Encrypts a secret that was stored without a passphrase. Returns undefined if there is nothing to do. */
export function encryptPlainSecret(
  document: SealedSecret | undefined,
  options: SealOptions,
): SealedSecret | undefined {
  if (document === undefined || options.passphrase === undefined) return undefined
  const plain = openSecret(document, { ...options, passphrase: undefined })
  if (!plain.ok) return undefined
  const sealed = sealSecret(plain.value, options)
  wipe(plain.value)
  return sealed
}

/** Returns the secret, which the caller wipes. */
export function openSecret(
  document: SealedSecret,
  { passphrase, associatedData }: OpenOptions,
): Result<Uint8Array, SealedSecretFault> {
  const bytes = base64urlDecode(document.secrets)
  if (bytes === undefined) return err('secret_encoding')
  const cost = document.argon2id ?? document.pbkdf2
  if (cost === undefined) return ok(bytes)
  const isArgon = 'passes' in cost
  const cipher = isArgon ? xchacha20Poly1305 : aes256Gcm
  const { nonceBytes } = cipher
  if (passphrase === undefined) return err('passphrase_missing')
  if (bytes.length < nonceBytes + tagBytes) return err('secret_length')
  const salt = base64urlDecode(cost.salt)
  if (salt === undefined || salt.length < (isArgon ? saltBytesMin : pbkdf2SaltBytesMin))
    return err('salt_encoding')
  const key = isArgon
    ? derivePassphraseKey(utf8Encode(passphrase), salt, cost)
    : pbkdf2(utf8Encode(passphrase), salt, cost.iterations)
  const nonce = bytes.subarray(0, nonceBytes)
  const opened = cipher.open(key, nonce, bytes.subarray(nonceBytes), associatedData)
  wipe(key)
  return opened === undefined ? err('passphrase_wrong') : ok(opened)
}

/** Whether a parsed document has the fields of a secret, with acceptable costs. */
export function isSealedSecret(
  file: Readonly<Record<string, unknown>>,
): file is Readonly<Record<string, unknown>> & SealedSecret {
  return (
    typeof file.secrets === 'string' &&
    (file.argon2id === undefined || isPassphraseParameters(file.argon2id)) &&
    (file.pbkdf2 === undefined || (file.argon2id === undefined && isPbkdf2Parameters(file.pbkdf2)))
  )
}

function isPbkdf2Parameters(value: unknown): boolean {
  const { salt, iterations, ...rest } = { ...(value as Record<string, unknown>) }
  const isKnown = typeof salt === 'string' && Object.keys(rest).length === 0
  return isKnown && isWithin(iterations, pbkdf2IterationsMin, pbkdf2IterationsMax)
}

function isPassphraseParameters(value: unknown): value is PassphraseParameters {
  if (typeof value !== 'object' || value === null) return false
  const { salt, memoryKib, passes, parallelism } = value as Record<string, unknown>
  return (
    typeof salt === 'string' &&
    isWithin(passes, 1, passphrasePassesMax) &&
    isWithin(parallelism, 1, passphraseParallelismMax) &&
    // RFC 9106 §3.1: at least 8 KiB for each lane.
    isWithin(memoryKib, 8 * (parallelism as number), passphraseMemoryKibMax)
  )
}

function isWithin(value: unknown, low: number, high: number): boolean {
  return Number.isSafeInteger(value) && (value as number) >= low && (value as number) <= high
}
