// The limits of the key providers.

/** Calls to one provider that may wait at the same time. */
export const callsMax = 1024
/**
 * How long a PKCS#11 token may take for one call, in ms. Some need a minute for an RSA key, or wait
 * for a touch.
 */
export const tokenTimeoutMs = 180_000
/** Slots of a PKCS#11 module that are examined. */
export const slotsMax = 1024
/** Keys in the list of one provider. */
export const keysMax = 10_000
/** The largest message that is sent to a token as a whole, for Ed25519: 16 MiB. */
export const tokenMessageBytesMax = 16 * 2 ** 20
/** The longest attribute of a key that is read, in bytes. A modulus of 16,384 bits has 2,048. */
export const attributeBytesMax = 4096
/** Mechanisms of a token that are examined. */
export const mechanismsMax = 4096
/** Size of a file with a PIN, a token or authorities, in bytes. */
export const placeFileBytesMax = 1024 * 1024
/**
 * The time limit for one program of tpm2-tools, in ms. A real TPM takes half a minute to create an
 * RSA key.
 */
export const tpmTimeoutMs = 120_000
export const tpmOutputBytesMax = 64 * 1024
/** The longest secret that a TPM can seal, in bytes (MAX_SYM_DATA). */
export const tpmSecretBytesMax = 128
/** Registers of one bank. */
export const pcrsMax = 24
/** Size of each structure in a quote, in bytes. */
export const quoteBytesMax = 1024
/** The shortest nonce for a quote, in bytes. Every TPM accepts 32. */
export const quoteNonceBytesMin = 16
export const quoteNonceBytesMax = 32
/** The time limit for one request to a transit engine, in ms. */
export const vaultTimeoutMs = 10_000

/** How long an idle connection to the server is kept, in ms. */
export const vaultIdleMs = 5000
export const vaultAnswerBytesMax = 2 ** 20
/** How often a request is tried if the server cannot answer. */
export const vaultAttemptsMax = 4
/** The delay after the first attempt, in ms. It doubles each time. */
export const vaultRetryMs = 250
/** The shortest time between two renewals of a token, in ms. */
export const vaultRenewalMsMin = 1_000
/**
 * The largest message that is sent as a whole, for Ed25519. The server's own limit is 32 MiB in
 * base64.
 */
export const vaultMessageBytesMax = 16 * 2 ** 20
