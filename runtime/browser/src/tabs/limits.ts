// The times by which tabs watch each other.

/** How often a tab asks the other end of a link whether it runs, in ms. */
export const tickMs = 1000
/** After so many unanswered ticks, a tab counts as frozen. Ticks count, and not time, because all tabs may have slept. */
export const silentTicksMax = 5
/** How long the holder still takes the calls of a tab that has gone, because its lock can overtake them, in ms. */
export const lastCallsMs = 250
/** How long mail waits for a tab that had it when its link ended, in ms. */
export const mailGraceMs = 30_000
/** How long a new holder keeps what has no handler, while the other tabs add theirs again, in ms. */
export const handlersGraceMs = 2000
/** The pauses before a new holder tries a visit again, in ms. */
export const visitPauses = { firstMs: 500, maxMs: 30_000 } as const
/** `write` of a stream asks to wait when so many bytes are on their way to the holder. */
export const streamBytesMax: number = 256 * 1024
/** For so many pairs of a publisher and a topic, a subscription notices a gap at a change of the holder. */
export const followedTopicsMax = 4096
