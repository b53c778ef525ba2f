// The limits of readers.

/** How often readers of a group or a retained topic get a message before it is a dead letter. */
export const readAttemptsMax = 5
