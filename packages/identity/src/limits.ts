// The limits of this package.

import { assertLimits } from '@myelin/base'

/** Addresses in one peer record. */
export const recordAddressesMax = 16
/** Size of one multiaddr in a record or token, in bytes. */
export const addressBytesMax = 256
/** Size of an agent's name, in bytes of UTF-8. */
export const nameBytesMax = 64
/** Post-quantum keys in one peer record. */
export const recordKeysMax = 4
/** Size of the largest post-quantum public key in a record, in bytes. ML-DSA-87 has 2,592. */
export const recordKeyBytesMax = 2592
/** Peer records that are remembered as genuine. Each takes 32 bytes and its place in a set. */
export const verifiedRecordsMax = 4096
/** The same for mesh passes. There is room for those of all open sessions of a large agent. */
export const verifiedPassesMax = 65_536
/** Size of the largest encoded peer record, in bytes. */
export const recordBytesMax = 20_000
/** Envelopes that are signed together. Their proofs have at most 6 hashes of 32 bytes. */
export const batchEnvelopesMax = 64
/** Size of a mesh pass with its roles. One byte contains its length. */
export const passBytesMax = 255
/** How long a peer record is valid by default: 30 days in ms. */
export const recordLifetimeMs = 30 * 24 * 3_600_000

/** How long a mail key is used before it is replaced: a week in ms. */
export const mailKeyPeriodMs = 7 * 24 * 3_600_000
/**
 * How long a replaced mail key is kept. This is as long as a record with it can be valid, plus a
 * day for clocks that differ.
 */
export const mailKeyRetentionMs = recordLifetimeMs + 24 * 3_600_000
/** Mail keys of one agent, including the current one. */
export const mailKeysMax = 8

/** How long an agent that was off keeps expired mail keys, to fetch what relays hold: a day in ms. */
export const mailKeyGraceMs = 86_400_000
/** The expiry of mail without a time to live. It is the latest time that a `Date` can hold. */
export const mailNeverMs = 8_640_000_000_000_000
/** The longest lifetime that encrypted mail can state: 30 days in ms. */
export const sealedMailLifetimeMsMax = 30 * 24 * 3_600_000
/**
 * How much the clocks of two agents may differ if mail travels through others: five minutes in ms.
 */
export const sealedMailSkewMs = 300_000
/**
 * How far ahead a recipient lets such mail be dated: a day in ms. A broker has confirmed it without a look at its date, and deletes
 * what is refused.
 */
export const sealedMailEarlyMsMax = 86_400_000

/** Unused join tokens at the same time. */
export const tokensOpenMax = 1024
/** How long a join token is valid by default: one day in ms. */
export const tokenLifetimeMs = 24 * 3_600_000
export const tokenSecretBytes = 32
/** The longest text that is examined as a join token, in characters. */
export const tokenTextMax = 8192

/** Agents in one trust store. */
export const trustedAgentsMax = 100_000
export const rolesPerAgentMax = 16

/**
 * The cost of argon2id for key files (RFC 9106 §4, second recommended option): 64 MiB, 3 passes, 4
 * lanes.
 */
export const passphraseCost = { memoryKib: 65_536, passes: 3, parallelism: 4 } as const
/** The memory that a key file may require at most, in KiB. */
export const passphraseMemoryKibMax = 1_048_576
export const passphrasePassesMax = 64
export const passphraseParallelismMax = 16

/**
 * Size of one certificate in bytes. Certificates with an ML-DSA-87 key and signature have about
 * 8,000.
 */
export const certificateBytesMax = 65_536
/** RFC 5280 §4.1.2.2: 20 octets, plus a sign byte that some authorities add. */
export const serialNumberBytesMax = 21
/** Extensions of one certificate, revocation list or entry. */
export const extensionsMax = 64
/** Certificates that a peer may send, or that one file may contain. */
export const chainCertificatesMax = 16
/** Characters of PEM that are examined. */
export const pemTextMax = 16_777_216
/** Size of an OCSP response with its certificates, in bytes. */
export const ocspResponseBytesMax = 65_536
/** Size of an OCSP request, in bytes. Usual ones have about 100. */
export const ocspRequestBytesMax = 4096
/** Certificates in one OCSP request. */
export const ocspCertificatesMax = 16
/** Size of an OCSP nonce, in bytes (RFC 9654 §2.1). */
export const ocspNonceBytesMax = 128

/** Certificates of one path, including leaf and anchor. */
export const pathCertificatesMax = 12
/** Issuers that are tried in one search for a path. */
export const pathStepsMax = 256
/** How many steps count for a complete path that was checked and is not valid. */
export const pathValidationSteps = 32
/** Comparisons of a name with a name constraint in one path. */
export const nameComparisonsMax = 65_536
/** Validation results that are remembered. */
export const verifiedCertificatesMax = 4096
/** How long a validation result is remembered, in ms. */
export const verifiedCertificateMs = 300_000
/** Trust anchors, and further authorities that are known. */
export const anchorsMax = 1024
/**
 * RSA keys of certificates. One verification takes 0.3 ms with these limits, but 6 ms with a
 * 3,072-bit key and an exponent of the same length.
 */
export const rsaBitsMax = 8192
export const rsaExponentMax = 2n ** 32n
/**
 * Certificates and agent bindings whose signature is remembered as genuine. Each takes 32 bytes and
 * its place in a set.
 */
export const issuedCertificatesMax = 2048
/**
 * Size of one revocation list, in bytes: the most that a length of three octets can express, or
 * about 400,000 entries.
 */
export const revocationListBytesMax = 16_777_216
/** Revocation lists that are remembered as genuine, and those whose issuer is not known yet. */
export const revocationListsMax = 1024
export const revocationListsPendingMax = 32
/** Public keys that are kept ready for use, with up to 10 KB each. */
export const publicKeysMax = 2048

assertLimits(
  recordAddressesMax * (addressBytesMax + 2) + recordKeysMax * (recordKeyBytesMax + 3) + 512 <=
    recordBytesMax,
  'a full peer record fits the maximum size',
)
assertLimits(
  Math.ceil(mailKeyRetentionMs / mailKeyPeriodMs) + 1 <= mailKeysMax,
  'no mail key is deleted too early',
)

/** Iterations of PBKDF2-HMAC-SHA-256 for a new key file in FIPS mode. */
export const passphraseIterations = 600_000
