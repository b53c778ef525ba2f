// The bounds and intervals of standing sites.

import { kib, mib } from '@myelin/base'

/** All files of a program together. A person has to read them, and they fit one page of the dashboard. */
export const programBytesMax = 128 * kib
export const programFilesMax = 64
/** Programs that wait for approval. Beyond this, the oldest that no experiment needs are deleted. */
export const waitingProgramsMax = 16
/** Experiments at one coordinator. */
export const experimentsMax = 16
export const sitesMax = 256
/** Coordinators that one site has joined. */
export const coordinatorsMax = 16
export const detailLengthMax = 300
/** The experiments that a site remembers. */
export const pastExperimentsMax = 100
/** For this long, the health of a site warns that its last experiment has failed. */
export const failureWarningMs = 24 * 3_600_000

/** How long a coordinator holds a poll when it has no news. */
export const pollMs = 20_000
/** The least time between two polls. */
export const pollGapMs = 100
/** A site counts as away when it has not polled for this long. */
export const awayMs = 3_000
/** How often a coordinator checks the states of an experiment's sites, and a site its running experiment. */
export const reviewMs = 250
/** The pauses between attempts to reach a coordinator. */
export const contactBackoff = { firstMs: 500, maxMs: 10_000 } as const

/** How often a program is started for one experiment. A start that lasts `stableMs` resets the count. */
export const startsMax = 3
export const stableMs = 600_000
export const restartPauseMs = 3_000
/** The time between TERM and KILL, and that in which a program ends by itself after its experiment. */
export const graceMs = 3_000

/** A site keeps running an experiment that is not offered any more for this long, since its command may come back. */
export const abandonedMs = 300_000
/** The same while another experiment waits. */
export const displacedMs = 5_000
/** How long a training that needs all its sites waits for one, as during a reboot. */
export const siteReturnMs = 600_000
/** An approval can take weeks. */
export const tokenLifetimeMs = 30 * 24 * 3_600_000
/** The file with the output of programs is rotated at this size. */
export const outputBytesMax = 4 * mib
