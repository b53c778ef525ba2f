// The bounds of shares (docs/reference/shares.md).

import { kib, mib } from '@myelin/base'

/** Shares of one agent. */
export const sharesMax = 256
/** Peers, roles, tools, roots, variables, headers or arguments of one share. */
export const listedMax = 1024
/** The description of an offer, in bytes. */
export const descriptionBytesMax = 1024
/** Offers that one peer is told. */
export const offersMax = 4096
/** Connections of one peer to one share, unless its owner says otherwise. */
export const connectionsByDefault = { mcp: 8, port: 512, files: 4 } as const
/** All peers together get this many times the connections of one. */
export const peersAtFullUse = 4
/** Events that wait for a command which does not read them. Later ones are dropped. */
export const eventsMax = 1024
/** Refused connections that are recorded. */
export const refusalRate = { perSecond: 5, burst: 20 } as const

/** Connections of one forwarded port, with those that wait. */
export const forwardBacklog = 16_384
/** How long a connection waits for a full share that takes no other either, and between its looks, in ms. */
export const busyWaitMs = 120_000
export const busyLookMs = 1000

/** The pauses before a stored share that could not start is tried again. */
export const storedBackoff = { firstMs: 500, maxMs: 30_000 } as const
/** How long the start of an agent waits for its stored shares, in ms. */
export const storedStartMs = 5000
/** Events that a stored share keeps for `myelin share show`. */
export const storedEventsMax = 100
/** How long storing a forward waits to learn whether the peer offers its share, in ms. */
export const offerCheckMs = 5000

/** Bytes of one connection that its reader has not taken, beyond which its writer waits. */
export const windowBytes = 2 * mib
/** A line of the protocol of shares, in bytes. It holds a path that JSON has escaped. */
export const lineBytesMax = 32 * kib
/** How long a peer has to name its share, or to answer that, in ms. */
export const openingMs = 30_000
/** The pauses before a broken connection is tried again. */
export const reconnectBackoff = { firstMs: 200, maxMs: 5000 } as const

/** One MCP message, in bytes. The TypeScript SDK takes 10 MiB. */
export const messageBytesMax = 16 * mib
/** Unanswered requests in each direction of one connection. */
export const openRequestsMax = 256
/** An id of a request or task, or the name of a method or tool, in characters. */
export const idLengthMax = 1024
/** Tasks that one peer can ask about in one share. The one that it has not used longest is forgotten. */
export const tasksMax = 4096
/** Pages of `tools/list` that are read to find the headers of a tool. */
export const toolPagesMax = 100
/** How long a server has to end after its input has, and again after SIGTERM, in ms. */
export const serverGraceMs = 1000
/** How long a server has for a repeated handshake, and for the calls of a client whose output has ended, in ms. */
export const answerMs = 60_000
/** How long an unsent call, or a connection to a forwarded port, waits for what is away, in ms. */
export const unsentMs = 10_000
/** The pauses between its attempts. */
export const unsentBackoff = { firstMs: 200, maxMs: 1000 } as const
/** How often the sharing side finds out whether a caller is still there, in ms. */
export const keepaliveMs = 5000
/** The pause before a stream of events is opened again, unless its server names a longer one, in ms. */
export const eventRetryMs = 250
/** Files and folders of one root or argument of a tool server that are searched for secrets. */
export const searchedEntriesMax = 5000

/** Files, folders and links in one transfer. */
export const entriesMax = 200_000
/** One name and one path within a transfer, and all its paths and targets of links together, in bytes. */
export const nameBytesMax = 255
export const pathBytesMax = 2048
export const pathsBytesMax = 32 * mib
/** Links that are followed, one within another, to find where a `..` leads. Linux follows as many. */
export const linkHopsMax = 40
/** Paths that the result of a transfer names for each pattern that excludes. */
export const excludedPathsMax = 3
/** The quota counts whole blocks, so that empty files are not free. */
export const blockBytes = 4 * kib
/** Bytes that are read or written at once. */
export const chunkBytes = mib
/** The receiver syncs after this many bytes, so that the last sync is short. */
export const syncBytes = 64 * mib
/** Received files that are synced together. As many more arrive meanwhile. */
export const syncsMax = 64
/** Files up to this size, in bytes, are read and written in one piece, and sent in batches of this size. */
export const batchBytes = 128 * kib
/** How long the work on small files keeps the rest of the agent waiting, in ms. */
export const blockingMs = 10
/** An unfinished transfer is deleted after this time without an attempt, in ms. */
export const partialKeepMs = 7 * 24 * 3_600_000
/** The time between two reports of progress, in ms. */
export const progressMs = 200
/** How long a sender tries to resume without progress, in ms. */
export const resumeMs = 300_000
/** How often one command sends a damaged file again. */
export const resendsMax = 2
