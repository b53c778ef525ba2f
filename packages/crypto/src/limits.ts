// The sizes of the algorithms and the limits of this package, with the standards that define them.

import { assertLimits, mib } from '@myelin/base'

/** RFC 8439 §2.8, NIST SP 800-38D §5.2.1.2: the only tag length in use. */
export const aeadTagBytes = 16

/** RFC 7748 §5 and RFC 8032 §5.1. */
export const x25519Bytes = 32
export const ed25519PublicBytes = 32
export const ed25519SeedBytes = 32
export const ed25519SignatureBytes = 64

/** SEC 1 §2.3.3, uncompressed: 04 ‖ x ‖ y. */
export const p256PublicBytes = 65
export const p256SecretBytes = 32

/** FIPS 203 §8, ML-KEM-768. The seed is d ‖ z. */
export const mlKem768PublicBytes = 1184
export const mlKem768CiphertextBytes = 1088
export const mlKem768SeedBytes = 64
export const mlKem768DecapsulationKeyBytes = 2400

/** draft-connolly-cfrg-xwing-kem §5.1: the part of ML-KEM-768, then that of X25519. */
export const xWingPublicBytes = mlKem768PublicBytes + x25519Bytes
export const xWingCiphertextBytes = mlKem768CiphertextBytes + x25519Bytes
export const xWingSeedBytes = 32

/** FIPS 204 §4. */
export const mlDsaSeedBytes = 32
export const mlDsa87PublicBytes = 2592
export const mlDsa87SignatureBytes = 4627
export const mlDsa44PublicBytes = 1312
export const mlDsa44SignatureBytes = 2420
export const mlDsa65PublicBytes = 1952
export const mlDsa65SignatureBytes = 3309
/** FIPS 204 §5.2: the context has a length of one byte. */
export const mlDsaContextBytesMax = 255

/** RFC 6962 §2.1: SHA-256. */
export const merkleHashBytes = 32

/** Imported public keys that are kept for verification, for each algorithm. */
export const publicKeyCacheEntriesMax = 1024
export const postQuantumKeyCacheEntriesMax = 128

/** RFC 9106 §3.1, limited to what a daemon can afford. */
export const argon2MemoryKibMax = 1024 * 1024
export const argon2PassesMax = 64
export const argon2ParallelismMax = 16
export const argon2SaltBytesMin = 8

/** BLAKE3 can return 2^64 bytes, but no single call here needs more than this. */
export const blake3OutputBytesMax = mib

/** Noise rev 34 §3. */
export const noiseMessageBytesMax = 65_535
/** Noise rev 34 §8. */
export const noiseProtocolNameBytesMax = 255
/** Parsed protocol names that are kept. */
export const noiseProtocolsKeptMax = 64
export const noisePskBytes = 32
/** Higher counters are not exact as doubles. The specification ends at 2^64 - 2. */
export const noiseNonceMax = Number.MAX_SAFE_INTEGER - 1

assertLimits(
  x25519Bytes + mlKem768PublicBytes + 2 * aeadTagBytes < noiseMessageBytesMax,
  'a hybrid handshake message must fit a Noise message',
)

/**
 * Secret memory grows in steps of this size, because a lock applies to whole pages of up to 64 KiB.
 */
export const secretSlabBytes = 64 * 1024
/** Longer secrets are in ordinary memory. None of them lives long. */
export const secretArrayBytesMax = 4096

/** The least that NIST SP 800-132 §5.1 and §5.2 allow for PBKDF2. */
export const pbkdf2SaltBytesMin = 16
export const pbkdf2IterationsMin = 1000
/** A file that asks for more would block the process for many seconds. */
export const pbkdf2IterationsMax = 10_000_000
