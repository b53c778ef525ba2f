// The limits of evidence.

/** The signed part of any evidence, in bytes. A TPM's document with its event log has about 60,000. */
export const reportBytesMax = 262_144
/** Intel's collateral, in bytes. It has about 19,000. */
export const collateralBytesMax = 131_072
/** Certificates that come with evidence. */
export const certificatesMax = 16
/** A TPM's event log, in bytes. */
export const eventLogBytesMax = 4_194_304
/** Hash algorithms in an event log. */
export const banksMax = 8
/** Registers of a TPM. */
export const registersMax = 24
/** How long a command or the kernel may take to produce evidence, in ms. */
export const evidenceMsMax = 30_000
