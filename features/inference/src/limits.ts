// The bounds of encrypted inference.

import { assert, mib, packetPayloadBytesMax } from '@myelin/base'

/** Inputs of a model. A row has to fit one ciphertext. */
export const widthMax = 4_096
/** Hidden units and outputs. The server keeps a plaintext of up to 0.5 MiB for each. */
export const hiddenMax = 128
export const outputsMax = 512

/** No score may be larger. The last modulus has 60 bits, of which the scale takes 40 and the sign one. */
export const scoreMax = 2 ** 18
/** The estimated error of a score may be at most this, before it is rounded. */
export const scoreErrorMax = 5e-5
/** Scores are rounded to so many decimals, because the noise in the later ones reveals the secret key. */
export const scoreDecimals = 5
/** The greatest Euclidean norm of a row that a server may allow. Preprocessing cuts values off only at 10^6. */
export const rowNormMax = 2 ** 16

/** The description of a model, with its schema. */
export const descriptionBytesMax = mib
/** The largest request: one key of the parameters `square`, without a seed. */
export const requestBytesMax = 5.25 * mib

/** Clients whose keys a server holds, each up to 25 MiB. */
export const clientsMax = 16
/** So many of them may belong to one agent. */
export const peerClientsMax = 4
/** So many of them may belong to visitors. A member can pose as any number of those, so they count together. */
export const visitorClientsMax = 8
/** A client that has been silent for so long makes room for a new one, in ms. */
export const yieldsAfterMs = 10_000
/** The keys of a silent client are deleted after this time, in ms. */
export const keysKeptMs = 600_000
/** Requests that the thread of a server has or that wait for it, in all, from one agent, and from all visitors. */
export const pendingMax = 8
export const peerPendingMax = 2
export const visitorPendingMax = 4

/** How long a client tries one request if the server is busy or away, in ms. */
export const patienceMs = 60_000
export const retryMs = 250
/** How often a client sends its keys for one query. */
export const uploadsMax = 3
/** How long a client that leaves waits for the server to delete its keys, in ms. */
export const farewellMs = 2_000

assert(requestBytesMax < packetPayloadBytesMax, 'a key must fit a message')
assert(scoreErrorMax + 10 ** -scoreDecimals < 1e-4, 'scores are promised within 1e-4')
assert(peerClientsMax < clientsMax && peerPendingMax < pendingMax, 'one agent must leave room')
assert(
  visitorClientsMax + peerClientsMax <= clientsMax &&
    visitorPendingMax + peerPendingMax <= pendingMax,
  'visitors must leave room for a caller with a name',
)
