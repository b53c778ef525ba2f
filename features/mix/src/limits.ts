// The bounds of mixes.

import { assert } from '@myelin/base'

/** Agents that a mix packet can pass, with its recipient. */
export const mixHopsMax = 4
/** The part of a mix packet for data. */
export const mixPayloadBytes = 2048
/** A mix packet that is older is refused. */
export const mixPacketAgeMsMax = 600_000
/** Packets that one agent holds back at once: 65 MB. */
export const mixHeldMax = 8192
/** Of these, what may come from one peer, so that others always find room. */
export const mixHeldOfPeerMax = 2048
/** The longest time for which a packet is held back, whatever its sender wishes. */
export const mixDelayMsMax = 60_000
/** Packets that an agent remembers, to recognise them: three minutes of 28,750 a second, in at most 110 MB. */
export const mixTagsMax = 5_200_000
/** Packets of one message, which then has up to 4 MB. */
export const mixPartsMax = 2048
/** Packets that wait for their time to leave. */
export const mixQueuedMax = 4096
/** Messages of which only some parts have arrived. */
export const mixMessagesMax = 64
/** The latest loops, by which an agent judges mixes, and how long a loop counts. */
export const mixLoopsMax = 512
export const mixLoopAgeMsMax = 1_800_000
/** Mixes in the list of one authority, which then fits in a message of 64 KiB, and how long a list counts. */
export const mixListedMax = 1024
export const mixListAgeMsMax = 86_400_000

assert(mixHeldOfPeerMax < mixHeldMax, 'one peer must leave room for others')
