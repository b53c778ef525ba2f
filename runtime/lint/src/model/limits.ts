// Bounds of the linter, and the values at which its rules report a setting.

import { mib } from '@myelin/base'

/** Largest file that is read. Manifests of Kubernetes are longer than configuration files. */
export const lintedFileBytesMax = mib

/** Entries that are looked at below one folder. */
export const folderEntriesMax = 100_000

/** Expansions of YAML aliases in a manifest, which is far too few for an entity bomb. */
export const manifestAliasesMax = 1000

/** Lines with secrets that are reported for one file. One is enough to fail. */
export const secretsShownMax = 100

/** A running agent answers at once, or after the 2 s that a feature has for its health report. */
export const answerMs = 10_000

/** Characters of the reason of a waiver that are shown. */
export const reasonLengthMax = 300

/** An old hello is answered for this long. Clocks with NTP differ by far less. */
export const clockWindowMsMax = 60_000

/** Every IPv4 host takes 576 bytes (RFC 791), and Ethernet carries 1,500. */
export const datagramBytes = { min: 576, max: 1500 } as const

/** An epsilon above this promises next to nothing about one example. */
export const epsilonMax = 10

/** RSA below 2,048 bits has less than 112 bits of security (NIST SP 800-57, part 1, table 2). */
export const rsaBitsMin = 2048

/** No private network is wider than 10.0.0.0/8 or fc00::/7. */
export const balancerPrefixBitsMin = { 4: 8, 16: 7 } as const

/** The least cost of argon2id that RFC 9106 §4 recommends: 64 MiB and three passes, or 2 GiB and one. */
export const argon2idCostMin = { memoryKib: 65_536, kibPasses: 3 * 65_536 } as const

/** FIPS mode writes no key file with fewer iterations of PBKDF2. */
export const keyFileIterationsMin = 600_000
