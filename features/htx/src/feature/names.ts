// The files of HTX in a home, and its message type.

export const secretFile = 'htx.key'
export const keysFile = 'htx-keys.json'
export const certificateFile = 'htx-certificate.json'
/** When the authority may be asked again. */
export const scheduleFile = 'htx-acme.json'
/** A restore leaves it, and the agent deletes it when it has held back the keys. */
export const restoredFile = 'htx-restored'

export const recordType = 'htx-record'
