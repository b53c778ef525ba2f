// The limits of this package, with their units and relations.

import { assertLimits, kib, mib } from '@myelin/base'

/** The longest text that is examined as an address, in characters. */
export const addressCharsMax = 1_024

/** The longest DNS name and label, in characters (RFC 1035 §2.3.4). */
export const hostCharsMax = 253
export const hostLabelCharsMax = 63

/** The longest name of a memory endpoint, in characters. */
export const memoryNameCharsMax = 128

/** The size of `sun_path` without its final NUL: 108 bytes on Linux, 104 on macOS and the BSDs. */
export const unixPathBytesMaxLinux = 107
export const unixPathBytesMaxBsd = 103

/** The longest name of a Windows pipe with its prefix, in characters (CreateNamedPipe). */
export const pipePathCharsMax = 256

/** Unsent bytes at which the `write` of a socket returns false. */
export const socketHighWaterBytes = 256 * kib

/** The largest chunk for a receiver that borrows it. It has to fit into the processor's cache. */
export const readBytesMax = 256 * kib

/**
 * How long the receiver of one stream may run before all others get their turn, in ms. Node.js
 * reads up to 2 MiB from one socket in a row, which takes long if each byte causes work.
 */
export const streamTurnMsMax = 2

/**
 * How often dropped connections are logged, in ms, because an attacker decides how many there are.
 */
export const dropLoggedMs = 1_000

/**
 * Unread bytes at which the `write` of a memory stream returns false, and at which the stream
 * drains.
 */
export const memoryHighWaterBytes = mib
export const memoryLowWaterBytes = memoryHighWaterBytes / 2

/**
 * Unread chunks at which a memory stream breaks, because its writer ignores that `write` returns
 * false.
 */
export const memoryChunksMax = 2 ** 20

/** Endpoints of each kind in one memory network. */
export const memoryEndpointsMax = 65_536

/** Datagrams that wait in one memory socket. Further ones are dropped. */
export const memoryDatagramsMax = 256

/**
 * The largest UDP payload over IPv4: 65,535 minus the headers of IP (20) and UDP (8) (RFC 768, RFC
 * 791).
 */
export const datagramBytesMax = 65_507

/**
 * The default payload of a datagram. Every internet path that carries QUIC transports this much
 * without fragmentation (RFC 9000 §14.1).
 */
export const udpDatagramBytesDefault = 1_200

/** Datagrams that wait in a UDP socket until handlers are attached. Further ones are dropped. */
export const udpWaitingDatagramsMax = 256

/**
 * Bytes that may wait in a UDP socket until the system accepts them. Further datagrams are dropped.
 */
export const udpSendQueueBytesDefault = mib
export const udpSendQueueBytesMax = 256 * mib

/**
 * Size of the system's buffers for one UDP socket. The system may grant less (net.core.rmem_max,
 * wmem_max).
 */
export const udpSocketBufferBytesMin = 4 * kib
export const udpSocketBufferBytesMax = 256 * mib

/** Peer addresses that a UDP socket remembers in parsed form. */
export const udpPeersRemembered = 1_024

/**
 * Hops that a multicast datagram may take. With 1 it stays in the local network (RFC 1112 §6.1).
 */
export const multicastTtlDefault = 1
export const multicastTtlMax = 255

/** Connections that the system has accepted and Node.js has not. */
export const backlogDefault = 511
export const backlogMax = 65_535

/** Open streams for each listener. Further connections are closed at once. */
export const connectionsDefault = 4_096
export const connectionsMax = 1_000_000

/**
 * How long a listener on all interfaces remembers their addresses, in ms. Asking the system takes
 * 0.1 ms.
 */
export const addressesHoldMs = 1000
/**
 * How often a machine with dialled connections looks whether it still has their addresses, and the
 * share of the processor that this may take.
 */
export const addressLookMs = 250
export const addressLookShareMax = 0.005

/**
 * Load balancer networks for each listener, and how long a balancer may take to name the client.
 */
export const networksMax = 256
export const proxyHeaderMs = 5_000

/** Silence after which TCP keep-alive probes start, in ms. */
export const keepAliveDelayMs = 30_000

/** The longest time that a dial may take, in ms. */
export const dialTimeoutMsMax = 3_600_000

/**
 * How long a direct attempt has before the proxy of the environment is asked too, in ms: to connect,
 * and then for TLS and WebSocket.
 */
export const directConnectMs = 500
export const directHandshakeMs = 1_500

/**
 * Bytes for one direction of a shared-memory stream, as powers of two. Memory is allocated when it
 * is first used.
 */
export const shmRingBytesDefault = mib
export const shmRingBytesMin = 4 * kib
export const shmRingBytesMax = 64 * mib

/** Open shared-memory streams for each listener. Each can use two rings of memory. */
export const shmConnectionsDefault = 256

/** The largest chunk that a shared-memory stream passes to its receiver. */
export const shmChunkBytesMax = 64 * kib

/** More bytes at once are a transfer, which is not polled for. */
export const shmTransferBytes = 16 * kib

/** Bytes in both directions after which a connection over the loopback moves to shared memory. */
export const moveAfterBytesDefault = 32 * mib

/** Connections of one transport that may have moved to shared memory. Further ones stay. */
export const movesMax = 32

/** How long one side offers the move, and the pauses before the other's attempts to take it, in ms. */
export const moveOfferMs = 5_000
export const movePausesMs: readonly number[] = [10, 40, 150, 600, 2_400]

/** How long both sides may take to map the shared memory, in ms. */
export const shmHandshakeMs = 10_000

/** How long a turn may wait for bytes without returning to the event loop, in microseconds. */
export const shmSpinUsDefault = 20
export const shmSpinUsMax = 1_000

/** How long an idle stream may poll before it sleeps, in microseconds. */
export const shmPollUsDefault = 200
export const shmPollUsMax = 1_000_000

/** If yielding the processor took longer, in microseconds, another process has run. */
export const shmContendedUs = 3

/**
 * How long the event loop stays awake after sockets have received bytes, if the next ones usually
 * follow that quickly, in microseconds.
 */
export const socketPollUs = 250

/**
 * Polling for less than this, in microseconds, is not worthwhile, so an idle stream sleeps at once.
 */
export const shmWindowUsMin = 20

/** How often a listener tries again if others try to use the same socket path at the same time. */
export const publishAttemptsMax = 3

/**
 * Connections of each listener whose TLS or WebSocket handshake is not finished. Further ones are
 * closed.
 */
export const handshakesPendingDefault = 256
export const handshakesPendingMax = 100_000

/** Time from the accepted connection to the end of its TLS and WebSocket handshakes, in ms. */
export const handshakeTimeoutMsDefault = 10_000
export const handshakeTimeoutMsMax = 600_000

/** Addresses whose TLS sessions are kept for resumption, and sessions for each of them. */
export const ticketsDefault = 256
export const ticketsMax = 65_536
export const ticketsPerAddressMax = 4

/** Pinned keys for each transport. */
export const pinsMax = 1_024

/** Size of one WebSocket message that is sent, and that is accepted, in bytes. */
export const webSocketSentBytesMax = 64 * kib
export const webSocketMessageBytesMax = mib

/** Fragments of one message, and chunks in which it may arrive. */
export const webSocketFragmentsMax = 1_024
export const webSocketChunksMax = 16_384

/** Size of the HTTP request header that opens a WebSocket, in bytes. */
export const upgradeHeaderBytesMax = 8 * kib

/** How long the peer may take to answer the closing handshake, in ms. */
export const webSocketCloseTimeoutMs = 10_000

/**
 * Unread bytes at which a stream breaks if its socket cannot pause. It is far above the session's
 * credit.
 */
export const unpausedBytesMax = 64 * mib

/**
 * How often a browser's socket is polled for room in its buffer, while a writer waits for that, in
 * ms.
 */
export const webSocketPollMs = 10

/** Origins that a WebSocket listener accepts. */
export const originsMax = 256

/**
 * Silence after which a QUIC connection ends, in ms. An idle one sends packets in between. The
 * lower limit leaves time for a handshake over a slow path.
 */
export const quicIdleTimeoutMsDefault = 30_000
export const quicIdleTimeoutMsMin = 100
export const quicIdleTimeoutMsMax = 3_600_000
export const quicKeepAliveMsDefault = 5_000

/** Lanes that each side may open on one connection. */
export const lanesDefault = 1_024
export const lanesMax = 65_536

/**
 * Bytes of one QUIC stream that may be in flight or unread: enough for 50 MB/s with a round trip of
 * 80 ms.
 */
export const quicWindowBytesDefault = 4 * mib
export const quicWindowBytesMin = 64 * kib
export const quicWindowBytesMax = 256 * mib

/** The buffer size that a QUIC socket requests from the system, which may grant less. */
export const quicSocketBufferBytes = 2 * mib

/** The largest read, and the largest group of small writes that are sent together, in bytes. */
export const quicReadBytes = 64 * kib
export const quicWriteBytesMax = 64 * kib

/** How long a closed endpoint waits until its peers have received the close, in ms. */
export const quicShutdownMs = 3_000
/** How long an ended connection waits until the peer has read everything, in ms. */
export const quicLingerMs = 10_000

/** How long a cookie of a QUIC port is valid at least, in ms. It may be valid twice as long. */
export const quicCookieMs = 60_000

/** Cookies of other ports that a QUIC port remembers, so that the next dial needs none. */
export const quicCookiesMax = 1_024

/**
 * Handshakes with clients that know no cookies, such as other implementations of QUIC. They are
 * fewer than all handshakes, so false addresses cannot keep out clients with cookies.
 */
export const quicUnprovenMax = 64
/** How many of them may begin. Each takes a fraction of a millisecond, even if it is nonsense. */
export const quicUnprovenRate = { perSecond: 500, burst: 100 }

/** Bytes that may be sent to an address for each one from it, until it is proved (RFC 9000 §8.1). */
export const quicAmplificationMax = 3

/** How often a new address of a peer is asked to prove itself at most, in ms. */
export const quicQuestionMs = 20

/** How long a closed connection answers late packets, in ms, and the number of such connections. */
export const quicFarewellMs = 3_000
export const quicFarewellsMax = 1_024

assertLimits(
  memoryLowWaterBytes < memoryHighWaterBytes,
  'a stream drains below its high-water mark',
)
assertLimits(connectionsDefault <= connectionsMax, 'the default must be allowed')
assertLimits(udpDatagramBytesDefault <= datagramBytesMax, 'the default must be allowed')
assertLimits(udpSendQueueBytesDefault <= udpSendQueueBytesMax, 'the default must be allowed')
assertLimits(
  datagramBytesMax <= udpSendQueueBytesDefault,
  'the largest datagram fits an empty queue',
)
assertLimits(backlogDefault <= backlogMax, 'the default must be allowed')
assertLimits(
  shmChunkBytesMax <= socketHighWaterBytes,
  'a chunk is smaller than the queue behind a full ring',
)
assertLimits(shmSpinUsDefault <= shmSpinUsMax, 'the default must be allowed')
assertLimits(shmPollUsDefault <= shmPollUsMax, 'the default must be allowed')
assertLimits(shmRingBytesMin <= shmRingBytesDefault, 'the default must be allowed')
assertLimits(shmRingBytesDefault <= shmRingBytesMax, 'the default must be allowed')
assertLimits(handshakesPendingDefault <= handshakesPendingMax, 'the default must be allowed')
assertLimits(handshakeTimeoutMsDefault <= handshakeTimeoutMsMax, 'the default must be allowed')
assertLimits(ticketsDefault <= ticketsMax, 'the default must be allowed')
assertLimits(
  webSocketSentBytesMax <= webSocketMessageBytesMax,
  'a peer accepts the messages that are sent',
)
assertLimits(
  quicKeepAliveMsDefault < quicIdleTimeoutMsDefault,
  'an idle connection is kept alive in time',
)
assertLimits(lanesDefault <= lanesMax, 'the default must be allowed')
assertLimits(quicWindowBytesDefault <= quicWindowBytesMax, 'the default must be allowed')
