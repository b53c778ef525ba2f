// The limits of the bridges.

import { assert, mib } from '@myelin/base'

/** Messages of programs that are on their way to peers. Further ones wait for their turn. */
export const crossingMax = 256
/** Messages of programs that a bridge holds, and their bytes. */
export const heldMax = 16_384
export const heldBytesMax = 64 * mib
/** Messages that go to one peer together, and their bytes. */
export const batchMax = 64
export const batchBytesMax = 8 * mib
/** How long an absent peer may hold up its messages before they are stored as mail, in ms. */
export const awayMs = 5000
/** The same for a peer that is connected and finishes none. */
export const stuckMs = 300_000
/** How long a message may wait, in ms, when so many stand behind it and some are for others. */
export const crowdedMs = 2000
export const crowdedMin = 192
/** How long the messages of a peer that has held up a broker are stored as mail at once, in ms. */
export const slowMs = 300_000
/** How long after the start messages wait for a name that no peer has, in ms. */
export const unknownMs = 5000
/** The same while a trusted peer, whose name it may be, is not connected. */
export const unnamedMs = 30_000
/** How long messages wait that can be neither delivered nor stored, in ms. */
export const holdMsMax = 3_600_000
/** How long messages wait for the receipt of the mail before them, in ms. Then they go as mail too. */
export const receiptMs = 1000
/** Pairs of peer and type of which a bridge remembers whether their mail was delivered. */
export const mailedTopicsMax = 4096
/** The pause between two attempts to reach a peer, in ms. */
export const peerRetryMs = 250
/** How long a broker keeps the session of a bridge, in ms. */
export const keptMs = 7 * 86_400_000
/** The same for the session of a client without a stable id, which no restart finds again. */
export const passingSessionMs = 3_600_000
/** Messages that an MQTT broker may send before the bridge has acknowledged one. */
export const receiveMax = 256
/** How long messages of a resumed session wait for the first call of `listen`, in ms. */
export const listenMs = 10_000

/** Messages that wait for a broker's confirmation, and their bytes. Further senders get an error. */
export const unconfirmedMax = 32_768
export const unconfirmedBytesMax = 64 * mib
/** Those of them that have been sent, unless the broker allows fewer. */
export const sentMax = 1024
/** Connections that may end while a message is the only unconfirmed one. Then it is taken for the cause. */
export const strikesMax = 2
/** How long a broker may take to accept a connection, in ms. */
export const connectMs = 10_000
/** How often a quiet broker is asked for a sign of life, in ms. */
export const pingMs = 10_000
/** The pauses between attempts to connect or subscribe. */
export const brokerBackoff = { firstMs: 250, maxMs: 3000, jitter: 0.5 } as const
/** How long health warns after a message was lost or refused, in ms. */
export const lossShownMs = 600_000
/** How often the log repeats that messages are lost for the same reason, in ms. */
export const lossLoggedMs = 10_000

/** How long a request may take, in ms. */
export const answerMs = 60_000
/** Bytes of messages in flight that the slowest link carries in half of that time. */
export const promptBytesMax = 30_000
/** The body of an HTTP request. */
export const bodyBytesMax = 16 * mib
/** Streams of messages that HTTP clients read. */
export const readersMax = 64
/** How long a reader may take nothing before senders stop waiting for it, in ms. */
export const readerLagMs = 1000
/** How long it may take nothing, in ms, and how far it may fall behind, before it loses its stream. */
export const readerStallMs = 30_000
export const readerBehindBytesMax = 16 * mib
/** Types that programs have made up and that stay registered. Further ones replace the oldest. */
export const passingTypesMax = 512
/** Characters of an error that is passed on to a broker. */
export const errorCharactersMax = 1000
/** How often a quiet stream gets a comment, so that proxies keep it open, in ms. */
export const streamBeatMs = 15_000
/** How long an HTTP client may take to send its request, in ms. */
export const httpRequestMs = 30_000
export const httpConnectionsMax = 256

assert(passingTypesMax > crossingMax, 'all messages that are on their way can have their type')
assert(batchMax < crossingMax, 'one peer leaves room for the others')
assert(receiveMax < heldMax, 'what a broker may send can be held')
assert(crowdedMin < receiveMax, 'a crowd is noticed before the broker stops sending')
assert(stuckMs < holdMsMax, 'mail is tried before a message is given up')
assert(receiptMs < crowdedMs, 'the wait for a receipt holds up no other peer')
