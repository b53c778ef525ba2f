// The bounds of finding an agent by its name.

/** How long a call without a time limit of its own waits for a name, in ms. Agents in one network find each other within a second or two. */
export const nameWaitMs = 10_000

/** The pause between two looks of a search, in ms. */
export const nameLookMs = 50

/** How long the outcome of a call to a claimant counts, in ms. */
export const probeValidMs = 2_000

/** Names that are searched at once. Calls to further ones do not wait. */
export const nameSearchesMax = 64

/** Claimants that are called at once. */
export const probesMax = 16

/** Names whose holder is remembered, and agents whose last probe is. */
export const rememberedNamesMax = 4_096

/** Earlier holders of one name that are remembered. */
export const earlierHoldersMax = 8

/** With a bounded view: how long the lookup of a name counts, and the pause between two while a call waits, in ms. */
export const lookupValidMs = 30_000
export const lookupPauseMs = 1_000
/** How long the lookup of a name is repeated while there are sessions, but no member answers, in ms. */
export const unansweredLookupsMs = 45_000
