// The interface of signing keys that may be in memory, in an encrypted file, on a PKCS #11 token,
// in a TPM or in a transit engine. Code that signs certificates, revocation lists, log checkpoints
// or peer records takes a `SigningKey` and never sees the secret.

/** The supported key algorithms. Each signs in exactly one way. */
export const keyAlgorithms = [
  'ed25519',
  /** ECDSA with SHA-256. */
  'ecdsa-p256',
  /** ECDSA with SHA-384. */
  'ecdsa-p384',
  /** RSASSA-PKCS1-v1_5 with SHA-256. */
  'rsa-2048',
  'rsa-3072',
  'rsa-4096',
  /** Pure ML-DSA with an empty context (RFC 9881). The smallest is for cosignatures of logs. */
  'ml-dsa-44',
  'ml-dsa-65',
  'ml-dsa-87',
  /** ML-DSA-65 and Ed25519 together. It holds as long as either does (an IETF draft). */
  'ml-dsa-65-ed25519',
  /**
   * SLH-DSA (FIPS 205, SPHINCS+; RFC 9909), whose security rests on SHA-256 alone. The first has short
   * signatures (8 kB) and takes long to sign, for roots. The second is fast and has 17 kB.
   */
  'slh-dsa-sha2-128s',
  'slh-dsa-sha2-128f',
] as const

/** One of `keyAlgorithms`. */
export type KeyAlgorithm = (typeof keyAlgorithms)[number]

/** A private key that signs without being readable. */
export interface SigningKey {
  readonly algorithm: KeyAlgorithm
  /** The SubjectPublicKeyInfo in DER (RFC 5280 §4.1.2.7). Do not write to it. */
  readonly publicKey: Uint8Array
  /**
   * Signs the whole message. The signature has the form that X.509 uses: for ECDSA, the DER of
   * SEQUENCE { r, s }.
   */
  sign(message: Uint8Array): Promise<Uint8Array>
}

/** A key in the list of a provider. */
export interface KeyEntry {
  readonly label: string
  readonly algorithm: KeyAlgorithm
  /** The same as in `SigningKey`. */
  readonly publicKey: Uint8Array
}

/** Stores keys and signs with them. No method returns a private key. */
export interface KeyProvider extends AsyncDisposable {
  /** `file`, `pkcs11`, `tpm` or `vault`. */
  readonly name: string
  /** The algorithms that the provider supports. */
  readonly algorithms: readonly KeyAlgorithm[]
  /**
   * Generates a key. Resolves when it is stored durably. Throws `IDENTITY_KEY_EXISTS` or
   * `IDENTITY_KEY_ALGORITHM`.
   */
  generate(label: string, algorithm: KeyAlgorithm): Promise<SigningKey>
  /** Opens a key. Resolves with undefined if there is none with this label. */
  open(label: string): Promise<SigningKey | undefined>
  /** Lists all keys. */
  list(): Promise<readonly KeyEntry[]>
  /** Deletes a key. Resolves with false if there was none. */
  remove(label: string): Promise<boolean>
}
