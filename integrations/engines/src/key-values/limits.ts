// The limits for keys and values in etcd and NATS.

/** How long a call may take on all servers together, in ms. */
export const answerMs = 10_000
/** How long a server may be silent before the next one is asked too, in ms. */
export const patienceMs = 1000
/** The same for a server that answers other calls meanwhile, and so is only busy. */
export const busyPatienceMs = 2500
/** A server is silent while a value is on its way. It is given the time for this many bytes per ms, up to a limit in ms. */
const uploadBytesPerMs = 200
const uploadMsMax = 5000
/** The pause before a server that has failed is asked again, in ms. */
export const pauseMs = 100
/** A watch that has been quiet for this long, in ms, checks its server. */
export const quietMs = 1500
/** About how many bytes one page of a list, or one batch of changes, has. */
export const pageBytes = 8 * 1024 * 1024
/** How many keys there are for barriers. The more, the less two calls get in each other's way. */
export const barriersMax = 1024

/** A server whose shortest round trip exceeds this, in ms, is outside the local network. */
export const farTripMs = 30
/** How long the link to it may stand still, in ms, once so many trips are known. */
export const outageMs = 25_000
export const tripsMin = 3
/** How often a link is looked at while a call waits, in ms. */
export const sampleMs = 250
/** From this size on, a message can hold up others. */
export const transferBytesMin = 8 * 1024
/** Buffers hide the progress of an upload, so it gets the time that it takes at 128 kbit/s. */
export const slowUploadBytesPerMs = 16

/** How long a server may be silent because a value is still on its way to it, in ms. */
export function uploadMsOf(value: Uint8Array | undefined): number {
  return Math.floor(Math.min((value?.length ?? 0) / uploadBytesPerMs, uploadMsMax))
}
