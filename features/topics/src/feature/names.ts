// The names of retained topics in a home, on the wire and at the door.

export const topicsFolder = 'topics'
export const readType = 'topic-read'
/** The flag of the door's operation `read`. */
export const readFlag = 2
/** In that folder. */
export const databaseFile = 'topics.db'
