// The limits of a session, in bytes, counts and milliseconds, and the relations between them.

import { assertLimits, kib, mib, packetPayloadBytesMax, recordBytesMax } from '@myelin/base'

/** Largest size of the frames in one record, before compression and encryption. */
export { recordBytesMax }

/** Largest handshake message, as Noise defines it (rev 34 §3). */
export const handshakeBytesMax = 65_535
/**
 * Largest first handshake message, which comes from a stranger. It contains 1,249 bytes of keys and
 * a hello of 76 bytes.
 */
export const helloBytesMax = 2048
/** Largest payload of a message that travels in that first message (0-RTT), in bytes. */
export const earlyBytesMax = 1536

/**
 * Bytes that a session keeps in order to send them again after a change of networks. This is more
 * than the buffers of two TCP sockets hold with the defaults of Linux.
 */
export const unacknowledgedBytesMax = 16 * mib
/** Such a session acknowledges this many bytes at once, and fewer after that time in ms. */
export const acknowledgeBytes = mib
export const acknowledgeMs = 1_000
/** Fewer bytes than this are not worth an acknowledgement, which takes 35 itself. */
export const acknowledgeBytesMin = 256
/** How long a session may take to move to a new connection, in ms. Messages wait meanwhile. */
export const moveTimeoutMs = 3_000
/** Or so many round trips, if that is longer: those of TCP, a proxy, TLS, WebSocket and the move. */
export const moveTrips = 8
/**
 * Largest token in the last handshake message: the secret of a join token, or an access token with
 * some blocks.
 */
export const handshakeTokenBytesMax = 4096

/**
 * Certificates that one side may show: its own and those of the authorities above it, with an OCSP
 * response.
 */
export const certificatesMax = 8
export const credentialsBytesMax = 32_000

/** Handshake nonces that are remembered. */
export const noncesRemembered = 10_000
/** Peers whose release is remembered. The one that has told it longest ago makes room. */
export const releasesRemembered = 4096
/** Agents whose newest peer record is remembered. */
export const newestRecordsMax = 10_000
/** How much the peers' clocks may differ. */
export const timestampWindowMs = 5_000
export const handshakeTimeoutMs = 10_000
/** Tickets for resuming sessions, for each direction. */
export const ticketsMax = 1024
/** How long after a full handshake sessions can be resumed, however many there were since. */
export const resumptionLifetimeMs = 3_600_000
export const resumptionLifetimeMsMax = 3_600_000

/**
 * Bytes of a session that a receiver holds for its handlers at most, and that may be in flight at
 * most.
 */
export const dataWindowBytes = 4 * mib
/** Bytes that may be in flight at first, and again when the path needs no more. */
export const dataWindowBytesMin = 256 * kib
/** The part of it that a sender reserves for urgent messages. */
export const urgentReserveBytes = 16 * kib
/**
 * Bytes of one stream that may be in flight or unread at first. This can grow up to the limit of
 * the session.
 */
export const streamWindowBytes = 256 * kib
/** A path with a longer round trip leads beyond the local network. */
export const localTripMsMax = 15
/** Bytes that a sender has in flight before it knows the rate of a local path, or of a longer one. */
export const sendWindowBytesNear = mib
export const sendWindowBytesFar = 64 * kib
export const sendWindowBytesMin = 16 * kib
/**
 * On a padded transport, each marker and its pong fill a cell. So markers are a record apart, and two
 * once the path delivers this many bytes in a second.
 */
export const paddedPieceBytesMin = recordBytesMax
export const paddedPieceBytesMax = 2 * recordBytesMax
export const paddedLongPieceRate = 10_000
/** The smallest credit of a padded transport: one piece is confirmed while the next ones travel. */
export const dataWindowBytesPadded = 3 * paddedPieceBytesMax
/** It is far above the usual credit, so that a fast path carries few markers. */
export const sendWindowBytesMax = 64 * mib
/** The delay that a session's own data may add to a round trip. A longer round trip may double. */
export const queueDelayMs = 400
/** The delay that a session accepts where other traffic fills the queue, and for how long. */
export const competingDelayMsMax = 4_000
export const competingMs = 120_000
/** How long a long or slow path may stand still. After an outage of 10 s, TCP's backoff can add as much. */
export const outageMs = 25_000
/** How often a session looks at its path while something waits for the peer. */
export const pathTickMs = 1_000
/** The silence after a ping at which it tries another connection, and the pause between attempts. */
export const pathSilenceMs = 3_000
export const pathRetryMs = 5_000
/** How long the shortest round trip is remembered at least. */
export const roundTripSpanMs = 300_000
/** Bytes that may arrive during a round trip that is meant to measure only the path. */
export const roundTripBytesMax = 16 * kib
/**
 * The time that the peer needs to process the handshake, as a part of the first measured round
 * trip.
 */
export const handshakeWorkMs = 2
/**
 * When a quiet session measures its path for the first time. The interval doubles after each
 * measurement.
 */
export const firstPingMs = 100
export const firstPings = 3
/** How long the data in flight on a short path needs to arrive after a window has shrunk. */
export const windowDrainMs = 20
/** Streams that a peer may keep open at the same time. */
export const streamsMax = 1024
/**
 * Lanes that one side may open at the same time, if the transport supports them. Further streams
 * use the main one.
 */
export const lanesMax = streamsMax
/** Ids of streams that the peer has skipped so far, whose lanes may still arrive. */
export const streamGapsMax = 2 * streamsMax
/** Largest message after reassembly. */
export const messageBytesMax = packetPayloadBytesMax
/**
 * The number of full-size messages that fit into reassembly together. A sender interleaves one for
 * each of the four priorities, so a lower limit would end the sessions of correct peers.
 */
export const reassemblyFullMessagesMax = 4
/** Messages that may be in reassembly at the same time. */
export const reassembliesMax = 256
/**
 * Parts of all those messages together. Correct peers send parts of 16 KiB and more, with few
 * exceptions.
 */
export const reassemblyPartsMax = 65_536
/**
 * How many windows of records may be kept in memory by unreleased messages before short messages
 * are copied out of their records. Correct peers fill their records and stay below this limit.
 */
export const retainedWindowsMax = 2
/**
 * Parts and stream chunks that are shorter than this are copied, so that they do not keep their
 * whole record in memory.
 */
export const partCopiedBytesMax = recordBytesMax / 2

/** Queued bytes above which a sender is asked to wait. */
export const sendHighWaterBytes = 1 * mib
/** Queued bytes above which a message is refused. */
export const sendQueueBytesMax = 2 * messageBytesMax
/** Spare buffers that a process keeps for the copies of queued messages, and again for each size of encrypted records. */
export const sparesBytesMax = 4 * mib
/** The largest record for a peer that has invited large ones. */
export const largeRecordBytesMax = 256 * kib
/** A shorter part takes ordinary records, because it would waste much of a large buffer. */
export const largePartBytesMin = 192 * kib
/** A spare buffer is at most this many times as long as its copy, of which the queue counts no more. */
export const spareSlackMax = 4
/** A slow loop of `send` keeps a message back at most until its next one after this time. */
export const lingerMsMax = 1
/** The longest payload that waits as a finished frame. Copying it costs less than remembering its owner. */
export const batchedBytesMax = 4 * kib
/**
 * Bytes that may wait in the transport when another control frame has to be sent. Messages wait for
 * the transport, but control frames do not: a peer that causes control frames endlessly and reads
 * none loses its session. The limit is higher than the mebibyte of messages that a transport may
 * buffer, because slow reading is not a fault.
 */
export const controlBacklogBytesMax = 1.5 * mib
/** Queued bytes above which the writer of a stream is asked to wait. */
export const streamHighWaterBytes = 256 * kib

/**
 * Buffers for records that an agent keeps for reuse, at most 16 MiB together. A broadcast to this
 * many sessions needs one for each in the same turn.
 */
export const recordBuffersKeptMax = 256
/** How often the pool gives up the buffers that nothing has needed since the last time. */
export const recordBuffersReviewMs = 5_000

/**
 * How much bandwidth an agent that has limited it can save up while it sends nothing, as the time in
 * which that much is sent.
 */
export const bandwidthBurstMs = 50
/** A session that waits for bandwidth waits at least this long, so that it then gets a useful amount. */
export const bandwidthWaitMsMin = 5

export const requestsPendingMax = 65_536
/** A request without a note about its deadline has this one, so the number is part of the protocol. */
export const requestTimeoutMs = 60_000
/** Stands in such a note for a time that does not fit it. */
export const noDeadline = 2 ** 32 - 1
/** What a part of a streamed answer costs beside its payload, so that small parts are few, too. */
export const partCreditBytes = kib
/** The credit with which a streamed answer begins, and to which a fast reader lets it grow. */
export const partsCreditFirst = 16 * kib
export const partsCreditMax = dataWindowBytes
/** How long a session counts as held back after a side has said so. */
export const heldBackMs = 10_000
/** Custom message types that one side may define. */
export const typesMax = 1024
/** Longest name of a message type, in bytes of UTF-8. Its frame has one byte for the length. */
export const typeNameBytesMax = 255
/** The first number for message types that the peers define. Lower numbers are built in. */
export const customTypeIdFirst = 64

/** Messages after which the key is updated. */
export const rekeyMessages = 1_000_000
export const rekeyMs = 24 * 3_600_000
/**
 * Bytes after which the key is updated: well below 2^24.5 full records, the limit for AES-GCM (RFC
 * 8446 §5.5).
 */
export const rekeyBytes = 64 * 1024 * mib

/** Largest encrypted datagram: the largest payload of UDP over IPv4 (RFC 768, RFC 791). */
export const datagramBytesMax = 65_507
/**
 * How far below the highest counter a receiver of datagrams can detect replays. It has to be a
 * power of two.
 */
export const replayWindowCounters = 1_024
/**
 * Datagrams that are encrypted with one key: the limit for AES-GCM at any length (RFC 9001 §6.6).
 */
export const datagramsPerKeyMax = 2 ** 23
/** Key updates that a receiver of datagrams may have missed. */
export const datagramEpochsAheadMax = 8
/**
 * Senders of one group whose counters are remembered. Each has a window and a key in every epoch.
 */
export const datagramSendersDefault = 1_024
export const datagramSendersMax = 65_536

/**
 * Length of secrets that a session exports, and of their labels (RFC 5869 §2.3 allows 255 hashes).
 */
export const exportedBytesMax = 8_160
export const exportLabelBytesMax = 255

/** How often a session checks its peer. */
export const heartbeatIntervalMs = 30_000
export const heartbeatMissesMax = 4
/** Sessions that ping in one turn of the event loop, so that they do not delay other work. */
export const beatsTogetherMax = 64
/** A session is asked to rest one to two times this long after its use has begun. */
export const restDelayMs = 2_000
/** It rests if nothing was sent or received for this long. */
export const quietMs = 1_000
/**
 * Pings in flight. If there are more, the sender gives up the oldest, and the receiver answers no
 * more of one record.
 */
export const pingsMax = 64
/** How long a closing session waits without progress. On a long or slow path, `outageMs` is added. */
export const closeTimeoutMs = 2_000
/** For so few bytes, such as a notice of leaving to a peer that is gone, it does not wait out an outage. */
export const farewellBytesMax = 2 * kib
/**
 * Connections of refused strangers, and of ended sessions, that may still be sending their last
 * bytes.
 */
export const refusedLingeringMax = 256
export const endedLingeringMax = 256
/** Bytes that are read and dropped after a connection was given up, before it is cut. */
export const droppedBytesMax = 256 * kib

assertLimits(
  Number.isInteger(Math.log2(replayWindowCounters)),
  'a counter is reduced to a position in the ring',
)
assertLimits(
  earlyBytesMax + typeNameBytesMax + 256 <= helloBytesMax,
  'a first message holds early data, its type, and the hello with ticket, key and tag',
)
assertLimits(
  4 * acknowledgeBytes <= unacknowledgedBytesMax,
  'acknowledgements come long before the bound',
)
assertLimits(replayWindowCounters % 32 === 0, 'the ring consists of whole words')
assertLimits(datagramEpochsAheadMax < 128, 'one byte distinguishes later epochs from earlier ones')
assertLimits(datagramsPerKeyMax <= 2 ** 23, 'keys of datagrams are updated before the AEAD bound')
assertLimits(datagramSendersDefault <= datagramSendersMax, 'the default must be allowed')
assertLimits(dataWindowBytesMin >= 4 * recordBytesMax, 'the window must hold some records')
assertLimits(dataWindowBytesMin <= dataWindowBytes, 'a window starts below its maximum')
assertLimits(streamWindowBytes <= dataWindowBytesMin, 'one stream cannot use more than the session')
assertLimits(
  firstPingMs * 2 ** firstPings < quietMs && quietMs <= restDelayMs,
  'a quiet session rests when asked first',
)
assertLimits(rekeyBytes / recordBytesMax < 2 ** 24, 'keys rotate before the AEAD bound')
assertLimits(
  sendHighWaterBytes < sendQueueBytesMax,
  'a sender is told to wait before it is refused',
)
assertLimits(
  bandwidthWaitMsMin < bandwidthBurstMs,
  'no bandwidth is lost while sessions wait for it',
)

/** Largest binding of a post-quantum key, in bytes. One of ML-DSA-87 has 8,501. */
export const bindingBytesMax = 8_704
/** How long a binding is valid, in ms. */
export const bindingLifetimeMs: number = 30 * 24 * 3_600_000
/** Bindings whose signatures need not be verified again. */
export const bindingsRemembered = 1024

/** Trace contexts that wait for their messages, in one session. Further messages arrive without theirs. */
export const tracesPendingMax = 4096

/** With more bytes in the transport, a message leaves without its trace context, so that contexts end no session. */
export const traceBacklogBytesMax = controlBacklogBytesMax - mib / 4
