// The limits of hole punching, and of the streams through holes.

import { assertLimits, type Rate } from '@myelin/base'

// ── Observing ──────────────────────────────────────────────────────────────────────────────────────

/** Ports beside its own that an observer opens. Three new mappings show the step between them. */
export const sparePorts = 3
/** Peers that an observer serves at once, for how long, and with how many answers each. */
export const observationsMax = 32
export const observationMs = 3_000
export const observationAnswersMax = 24
/** How often one peer may be observed, or may offer to punch. */
export const peerRate: Rate = { perSecond: 1, burst: 16 }
/** Peers whose rate and last attempt are remembered. */
export const peersMax = 4_096
/** Observers that are asked until one answers. */
export const observersAskedMax = 3
/** How often a question to an observer is sent, and how long each waits for its answer. */
export const looksMax = 4
export const lookMs = 250
/** A router that moves further than this between two mappings counts as random. */
export const portStepMax = 16
/** How long the type of the NAT is remembered. */
export const natStatusMs = 60_000
/** How long a peer has for its answer in the session, which includes its own survey. */
export const answerMs = 10_000

// ── Punching ───────────────────────────────────────────────────────────────────────────────────────

/** Addresses of its own machine that an agent offers. */
export const localAddressesMax = 4
/** When the known addresses are probed, counted from the beginning of an attempt. */
export const probeTimesMs: readonly number[] = [0, 100, 300, 700, 1_500]
/** How long an attempt takes at most if no ports are guessed. */
export const punchMs = 3_000
/** Ports that are probed at a router that hands them out in sequence. */
export const predictedPorts = 32
/**
 * For a router that chooses ports at random, the agent behind it opens `guessSockets` of them, and
 * its peer probes up to `guessesMax`. They miss each other with a chance of (1 − 256/64512)^2048,
 * or 0.03 %, and meet after 252 probes on average.
 */
export const guessSockets = 256
export const guessesMax = 2_048
/** Guessing begins if nothing else has worked by then, with this many probes in each step. */
export const guessAfterMs = 500
export const guessesPerStep = 10
export const guessStepMs = 50
export const guessMs = guessAfterMs + (guessesMax / guessesPerStep) * guessStepMs + 1_000
/** Guesses for all peers together, so that no peer can make a port scanner of this agent. */
export const guessRate: Rate = { perSecond: 20, burst: 2 * guessesMax }
/** Attempts of peers that this agent takes part in at once. */
export const offersMax = 4
/** The pause after a failed attempt grows fourfold from the first to the last. */
export const retryMsMin = 5_000
export const retryMsMax = 3_600_000
/** After a hole that was open for this long, the pause is the first one again. */
export const lastingMs = 60_000
/** Paths that have answered before one of them is chosen. */
export const pathsMax = 16
/** How often these are probed with a packet of the full size. */
export const fullProbeMs = 200

// ── Streams ────────────────────────────────────────────────────────────────────────────────────────

/** What every path carries (RFC 9000 §14.1), and what is left after headers and tag. */
export const packetBytesMax = 1_200
export const segmentBytesMax = packetBytesMax - 35 - 17
/** Segments that may be in progress or unread: 2.3 MB. */
export const windowSegments = 2_048
/** The silence after which the peer is pinged. This also keeps the mappings of routers. */
export const keepAliveMs = 1_500
/** How often a stream that is silent or stalled asks again. */
export const stallProbeMs = 250
/** A stream fails after this time and two round trips without a packet, or without progress. */
export const silenceMsMax = 12_000
/** How long the responder keeps a failed stream, so that the initiator can move its session. */
export const moveGraceMs = 8_000
/** How long a stream that has ended repeats its last acknowledgement or its reset. */
export const lingerMs = 3_000
/** How often a new address of the peer is probed at most. */
export const moveProbeMs = 100
/** Bounds of the time after which a segment is sent again without any sign of its loss. */
export const resendMsMin = 25
export const resendMsMax = 1_000

assertLimits(windowSegments / 8 < segmentBytesMax - 8, 'an acknowledgement must fit into a packet')
assertLimits(
  silenceMsMax > 10_000 + Math.max(keepAliveMs + stallProbeMs, resendMsMax),
  'a stream must survive a stall of 10 s',
)
assertLimits(
  looksMax * (sparePorts + 2) <= observationAnswersMax,
  'an observer must answer every look',
)
assertLimits(2 * looksMax * lookMs < observationMs, 'an observer must outlast the looks')
