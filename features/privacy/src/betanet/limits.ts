// The bounds of the modules for Betanet.

/** Peers, networks or autonomous systems that each have a rate. */
export const betanetPeersMax = 10_000
/** Control messages of the last ten minutes that a gateway remembers. Further ones are refused. */
export const transitionsSeenMax = 100_000
/** The work that a bootstrap peer asks for when it is calm, and at most, in bits. */
export const bootstrapBitsMin = 22
export const bootstrapBitsMax = 32
