// The limits of a bounded view.

/** Neighbours that a member chooses: the nearest to its key, and some at random. */
export const nearNeighbours = 2
export const farNeighbours = 2
/** Servers that may choose one member at random, and as their nearest. Clients have no other way in. */
export const farChoosersMax = 12
export const choosersMax = 32

/** Times as multiples of the setting `probeMs`: between two probes of a neighbour, and for an answer. */
export const probeInterval = 30
export const answerTimeout = 10
/** After this multiple of it, a lookup also asks the next member. */
export const slowAnswer = 2
/** A lost session is examined within this multiple, so that a hub's peers do not all move at once. */
export const reactionSpread = 4

/** Peers of topics that are probed in one interval. */
export const probesOfIntervalMax = 16
/** How long a member stays listed without a session or a message, and how long a failure counts, in ms. */
export const listedMs = 120_000
/** Members whose failure is remembered. */
export const failuresMax = 256
/** Verified presences that are remembered. */
export const presencesRememberedMax = 128

/** Agents through which this one may enter the mesh, and former neighbours that it tries again. */
export const seedsMax = 64
export const lostMax = 8
/** The pauses between two attempts to enter the mesh, and to reach a former neighbour. */
export const enterBackoff = { firstMs: 1000, maxMs: 30_000, jitter: 0.5 } as const
export const lostBackoff = { firstMs: 30_000, maxMs: 600_000, jitter: 0.5 } as const
/** How long lookups wait for the first answer of a seed, in ms. It may be no member at all. */
export const enteringMs = 4000
/** Calls to agents that were found after this one had entered. */
export const seedRate = { burst: 2, perSecond: 1 / 60 } as const
/** All members together call the seeds about so often in one round, however many they are. */
export const seedCallsOfRound = 16

/** The pauses between the first rounds, in ms, while many may be joining at the same time. */
export const firstRoundsMs: readonly number[] = [5000, 20_000, 80_000, 320_000]
/** Lookups for stale buckets in one round, and publications in progress. */
export const explorationsOfRoundMax = 3
export const publicationsAtOnceMax = 3

/** Keys whose providers are remembered, and lookups for callers that are in progress. */
export const searchesMax = 256
export const searchesAtOnceMax = 8
export const searchesWaitingMax = 4096
/** Providers of a topic or prefix that have to answer before it is used, if there are so many. */
export const confirmedProviders = 6
/** A provider that has failed so long ago is probed again, if no other is left, in ms. */
export const retryFailedMs = 3000
/** Members that store records of one that leaves are told so: how many, and how long it waits for them, in ms. */
export const farewell = { membersMax: 32, waitMs: 1500 } as const
/** A client publishes again within this time if a hub may have lost its records, in ms. */
export const republishSoonMs = 60_000
/** How often a key in use is looked up again, in ms, that of an agent that is dialled, and one without a provider. */
export const searchPauseMs = { found: 10_000, located: 2000, empty: 500 } as const
/** Subscribers from which the peers of a topic are chosen, and the heartbeats until one is replaced. */
export const candidatesMax = 12
export const rotationHeartbeats = 300
/** Requests of one peer. */
export const requestRate = { burst: 400, perSecond: 100 } as const
