// Limits of the door. spec/sdk-protocol.md tells programs the values that they have to keep.

import { assertLimits, kib, mib, packetPayloadBytesMax } from '@myelin/base'

/** The version of the protocol. */
export const doorVersion = 1

/** What the answer to `hello` announces beyond that version. */
export const doorExtensions: readonly string[] = [
  'requests',
  'streams',
  'modules',
  'inbox-cancel',
  'inbox-ends',
  'read',
  'gaps',
  'traces',
  'exact',
]

/** Bytes of the peer, the type or the options of a frame, whose lengths have 16 bits. */
export const frameTextBytesMax = 0xffff

/** Bytes of a frame: the largest payload, and room for the names and options. */
export const doorFrameBytesMax = packetPayloadBytesMax + 64 * kib

/**
 * Bytes of frames that the program may have sent before the agent has finished with them. The last
 * frame may go beyond it.
 */
export const doorWindowBytes = 8 * mib

/** Bytes that a channel or stream may deliver before it needs credit, unless the program asks for other. */
export const doorCreditBytes = mib

/** Bytes of a streamed answer that a program may be ahead of its caller. */
export const doorPartsCreditBytes = 64 * kib

/** The most credit that a channel can have. */
export const doorCreditBytesMax = 2 ** 31

/** Unread answers, in bytes, after which the agent takes no further frames from the program. */
export const doorUnreadBytesMax = 64 * mib

/** Channels, streams and pending calls of one program. */
export const doorEntriesMax = 65_536

/** Programs and commands at one door. */
export const doorProgramsMax = 1024

/** Frames that are written in one turn are gathered in blocks of this size. */
export const doorBlockBytes = 64 * kib

/** Node.js reads this many bytes at most. After a shorter chunk, nothing more was waiting. */
export const doorChunkBytes = 64 * kib

/**
 * Bytes of frames whose messages are sent together; a longer frame is sent alone. `sendMany` waits
 * for room after 1 MiB or 16,384 messages, and the next batch would overtake the rest. This many
 * bytes hold neither.
 */
export const doorBatchBytesMax = 256 * kib

/** Patterns of types or peers in the rights of a program. */
export const doorPatternsMax = 64

/** How often the types of a program can be limited. Each message is checked against all limits. */
export const doorLimitsMax = 16

/** Bytes of the parameters of a call that belongs to no feature, and of the reason of a `fail` frame. */
export const doorCallBytesMax = mib

/** Characters of a peer or type that the agent repeats in a `fail` frame. */
export const doorNameCharactersMax = 1024

/** Peers that are remembered for one program, so that their ids are not checked again. */
export const doorTargetsMax = 1024

assertLimits(doorWindowBytes > doorCreditBytes, 'a program must be able to fill a stream')

/** How often a `confirm` with `isBestEffort` checks whether the stream's bytes still leave, in ms. */
export const doorConfirmCheckMs = 250
/** After this time, a program that waits for a stream learns that its bytes are still leaving. */
export const doorMovingMs = 1000

/** The pause after the first failed attempt of a reader's handler, in ms. It doubles with each further one. */
export const doorBackoffMs = 200
/** The longest such pause, in ms. */
export const doorBackoffMsMax = 5000

/** Message types that one listener can name. */
export const listenedTypesMax = 64

/** Mails, or dead letters, in one answer. */
export const listedMailsMax = 1000
