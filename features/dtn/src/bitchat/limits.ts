// The limits and times of BitChat.

import { assert, kib, type Rate } from '@myelin/base'

/** Size of a frame on the air, and of its header. */
export const frameBytesMax = 100
export const frameHeadBytes = 20
/** Size of the address of a node in a frame. */
export const addressBytes = 5
/** Data shards that are protected together. */
export const blockShardsMax = 16
/** Parity shards for each data shard, when a message is first sent. */
export const parityShare = 0.3
/** Size of what one message carries for its user. */
export const payloadBytesMax = 8 * kib
/** Size of a signed message, including one that a friend passes on inside its own. */
export const messageBytesMax = payloadBytesMax + 256

/** Radio hops that a frame may travel. */
export const hopsMax = 7
/** A node waits for a random time in this range before it repeats a frame. */
export const rebroadcastMs = { min: 50, max: 200 } as const
/** A node that has heard a frame this often on a radio does not repeat it there. */
export const copiesEnough = 3
/** How long frames and messages are remembered, and how many. */
export const duplicateMs = 300_000
export const framesRememberedMax = 16_384
export const messagesRememberedMax = 1024
/** Frames that wait for one radio. Above this, those of others are not repeated. */
export const framesWaitingMax = 512
/** Frames that are looked at. This is many times what a radio carries. */
export const framesHeardRate: Rate = { perSecond: 4000, burst: 8000 }
/** Incomplete messages. */
export const assembliesMax = 128

/** How often shards of one message are sent before its recipient counts as gone. */
export const roundsMax = 8
/** How long to wait for a receipt after the first round, and how that grows with each round. */
export const receiptWait = { baseMs: 600, perHopMs: 500, growth: 1.3 } as const

/** Pauses between announcements. They double from the first to the last. */
export const announceMs = { first: 1000, last: 30_000 } as const
/** A node counts as gone if nothing was heard of it for this long. */
export const presenceMs = 125_000
/** Admitted nodes that are known at the same time, and others that are remembered. */
export const peersMax = 256
export const strangersMax = 32

/** Sleeping nodes that one node keeps messages for, and messages for each of them. */
export const friendsMax = 10
export const keptMessagesMax = 50
/** How long a message is kept for a friend. */
export const keptMs = 3_600_000
/** A friendship ends if the sleeping node does not ask for this long. */
export const friendshipMs = 24 * 3_600_000
/** How long a node may sleep, and how long it stays awake after the last frame for it. */
export const sleepMsMax = 900_000
export const awakeMs = 2000

assert(hopsMax < 16, 'hops are counted in four bits')
assert(messageBytesMax < 2 ** 16, 'the length of a message has 16 bits')
assert(blockShardsMax * (2 + roundsMax / 2) <= 256, 'every round has new shards')
assert(sleepMsMax < keptMs, 'a sleeping node wakes before its messages are dropped')
assert(presenceMs > 4 * announceMs.last, 'a node stays present if three announcements are lost')
