// Limits that more than one package needs. Each package has its own limits in its own limits.ts.

import { assertLimits } from './errors.ts'

/** The number of bytes in a KiB. */
export const kib = 1024
/** The number of bytes in a MiB. */
export const mib = 1024 * kib

/** The largest payload of a packet: 16 MiB. */
export const packetPayloadBytesMax = 16 * mib

/** The largest record that a session encrypts at once: 64 KiB. */
export const recordBytesMax = 64 * kib

/**
 * The default for the most series of one metric, which is the number of combinations of its labels.
 */
export const metricSeriesMax = 1000

/**
 * How deep arrays and objects may be nested in JSON from outside. Node.js and Python walk values of
 * this depth without running out of stack.
 */
export const jsonDepthMax = 256

assertLimits(recordBytesMax <= packetPayloadBytesMax, 'a record must fit a packet')

/** Characters of a mistyped name that are compared with the known ones. */
export const comparedLengthMax = 60

/** Warnings that a process remembers, so that it gives each only once. */
export const warningsMax = 1024

/** Causes of an exception that are shown with it. */
export const shownCausesMax = 4

/** Exceptions that an agent without a logger prints. A peer decides how often a handler runs. */
export const printedExceptions = { perSecond: 1, burst: 50 } as const

/** How many fields the refusal by a contract names. It counts the others. */
export const contractIssuesMax = 5
/** The characters of one field's path, and of its reason, in such a refusal. */
export const contractPathLengthMax = 60
export const contractReasonLengthMax = 100
/** How many parts of a refused value are looked for in a reason, and from which length. */
export const quotedValuesMax = 64
export const quotedLengthMin = 4
