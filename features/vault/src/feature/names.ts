// The message types of vaults, and their places in a home.

export const parcelType = 'vault-parcel'
export const questionType = 'vault-question'
export const invitationType = 'vault-invitation'

export const vaultsFolder = 'vaults'
/** In the store of the home. */
export const offersFolder = 'vault-offers'
export const offersPrefix = `${offersFolder}/`
export const keyName = 'vault.key'
/** The ending of the file beside a restored copy that has not caught up yet. */
export const restoredEnding = 'restored'

export const soleOwnerText =
  'if the only owner loses its home and has no backup, the members can never be changed again'
