// Limits for certificates only. The parent folder has those that the rest of the package shares.

/**
 * How far in the future a revocation list or OCSP response may begin, in ms. This is the default of
 * `openssl ocsp`.
 */
export const clockSkewMs = 300_000

/**
 * How often one verification checks the revocation of a signer of lists. Keys of one authority
 * cover each other, so the number of checks can grow exponentially.
 */
export const signerChecksMax = 256

/** How many certificates of one authority a verifier remembers from valid paths. */
export const authorityKeysMax = 4
