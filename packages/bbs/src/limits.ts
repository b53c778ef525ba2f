// The sizes of BBS with BLS12-381, and the times of credentials.

/** Three points and four scalars, and one more scalar for each hidden message. */
export const proofBytesMin = 272
export const scalarBytes = 32

/** All credentials of a day end together, at midnight UTC, because an exact expiry would be a name. */
export const dayMs = 86_400_000
/** How long before its day a credential can be fetched, so that no visit has to follow a fetch. */
export const earlyMs = 2 * 3_600_000
