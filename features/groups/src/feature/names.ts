// The message type of groups, and their files in a home.

export const groupFrameType = 'group-frame'

export const databaseName = 'groups.sqlite'
/** In the store of the home. */
export const keyName = 'groups.key'
/** The groups without their keys, in the store of the home. */
export const listName = 'groups.json'
/** The flag of the door's operation `read`. */
export const readFlag = 1
