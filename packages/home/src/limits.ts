// Limits of what a home remembers.

/** Peers whose addresses a home stores. */
export const rememberedPeersMax = 1024

/** SQLite opens no path beyond 504 bytes. The rest is for the stores, and the homes of dark domains. */
export const newHomePathBytesMax = 400
/** A home that exists opens as long as its mailbox does. */
export const homePathBytesMax = 480

/** Peers whose post-quantum key is pinned at a first session. */
export const postQuantumPinsMax = 100_000
/** Replaced keys that one pin remembers. Earlier ones are refused only by the date of their certificate. */
export const replacedKeysMax = 16
