// Settings for sessions and for what they carry.

import { kib, mib, packetPayloadBytesMax, recordBytesMax } from '@myelin/base'
import {
  choice,
  flag,
  group,
  hour,
  integer,
  milliseconds,
  second,
  selection,
} from '@myelin/feature'

export const limitsSettings = group('Limits on what peers can make this agent hold in memory.', {
  memoryBytesMax: integer(
    'Memory that the process may use. When it comes near, the agent refuses what can wait; 0 turns this off.',
    { default: 0, min: 0, max: 2 ** 40, unit: 'bytes' },
  ),
  tuneGarbageCollection: flag(
    'Force garbage collections during transfers and near memoryBytesMax, and let the daemon set flags of V8 for its heap. If one agent turns this off, it is off for all agents of its thread.',
    { default: true },
  ),
  sessionsMax: integer('Maximum number of open sessions.', {
    default: 1000,
    min: 1,
    max: 1_000_000,
    unit: 'sessions',
  }),
  handshakesPendingMax: integer('Maximum number of handshakes in progress.', {
    default: 256,
    min: 1,
    max: 100_000,
    unit: 'handshakes',
  }),
  messageBytesMax: integer('Largest message that is sent or accepted.', {
    default: packetPayloadBytesMax,
    min: kib,
    max: packetPayloadBytesMax,
    unit: 'bytes',
  }),
  windowBytes: integer(
    'Maximum bytes per session that a peer may send before they are handled. On fast connections with a long delay, the window grows up to this size.',
    {
      default: 4 * mib,
      min: 256 * kib,
      max: 1024 * mib,
      unit: 'bytes',
    },
  ),
})

export const sessionSettings = group('The encrypted session between two agents.', {
  handshakeTimeoutMs: integer(
    'Time limit of a handshake. Unless you set it, onion routes get 40 s.',
    milliseconds(10 * second, 100, 10 * 60 * second),
  ),
  timestampWindowMs: integer(
    'How much the clocks of two agents may differ, in either direction.',
    milliseconds(5 * second, 100, 10 * 60 * second),
  ),
  heartbeatIntervalMs: integer(
    'Time without traffic after which the agent checks whether a peer is still there.',
    milliseconds(30 * second, 100, hour),
  ),
  rekeyMessages: integer('Number of messages after which a key is replaced.', {
    default: 1_000_000,
    min: 1,
    max: 2 ** 32,
    unit: 'messages',
  }),
  rekeyHours: integer('Age at which a key is replaced.', {
    default: 24,
    min: 1,
    max: 24 * 30,
    unit: 'hours',
  }),
  rekeyBytes: integer('Number of bytes after which a key is replaced.', {
    default: 2 ** 36,
    min: kib,
    max: 2 ** 40,
    unit: 'bytes',
  }),
  recordBytes: integer(
    'Maximum bytes that are encrypted together. With a smaller value, urgent messages leave sooner on slow connections.',
    { default: recordBytesMax, min: 16 * kib, max: recordBytesMax, unit: 'bytes' },
  ),
  ciphers: selection('Ciphers that are offered and accepted, in order of preference.', {
    default: ['chacha20-poly1305+aes-256-gcm', 'aes-256-gcm', 'chacha20-poly1305'],
    choices: [
      'chacha20-poly1305+aes-256-gcm',
      'aes-256-gcm',
      'chacha20-poly1305',
      'aes-256-gcm+blake3',
      'own',
    ],
  }),
  cipherOrder: choice(
    'Prefer the cipher that is fastest on this machine (measured), or the first in the list (listed).',
    {
      choices: ['measured', 'listed'],
      default: 'measured',
    },
  ),
  sharedMemory: flag(
    'Continue a TCP connection with an agent of the same user on this machine in shared memory, once it has carried 32 MiB.',
    { default: true },
  ),
  polling: flag(
    'Stay awake for up to 250 µs after a short message, which shortens round trips and costs processor time. If one agent turns this off, it is off for all agents of its thread.',
    { default: true },
  ),
  encryptMemory: flag(
    'Encrypt messages over shared memory (/shm/…), too. Without it, they are faster. Both agents need the same value.',
    { default: true },
  ),
  requireHybrid: flag('Refuse sessions without the post-quantum key exchange.', {
    default: true,
  }),
  postQuantumPeers: choice(
    'Pin the post-quantum key of each peer that proves one (pin), also refuse peers without one (require), or accept only keys that were given ahead or certified (require-known).',
    { choices: ['pin', 'require', 'require-known'], default: 'pin' },
  ),
  resumption: flag(
    'Resume sessions with agents that were connected in the last hour, without a new key exchange and signatures.',
    { default: true },
  ),
  roaming: flag(
    'Continue sessions over TCP, TLS and WebSocket without a loss when the agent that dialled changes networks. Both agents need it.',
    { default: true },
  ),
  tellVersion: flag(
    'Exchange versions of Myelin with admitted peers, for "myelin status". Both agents need it. Onion routes and dark domains never carry them.',
    { default: true },
  ),
  earlyData: flag(
    'Let a message with isRepeatable travel in the first packet of a resumed session (0-RTT). Both agents need it.',
    { default: false },
  ),
})

const share = (value: number) => ({ default: value, min: 1, max: 100, unit: 'parts' })

export const bandwidthSettings = group(
  'The bandwidth for messages and streams that this agent sends, over all sessions together.',
  {
    bytesPerSecond: integer('Maximum rate; 0 means no limit.', {
      default: 0,
      min: 0,
      max: 1e12,
      unit: 'bytes',
    }),
    criticalShare: integer(
      'Share of critical messages. The shares matter only in relation to each other. What a priority does not use goes to the others.',
      share(40),
    ),
    highShare: integer('Share of messages of high priority.', share(30)),
    normalShare: integer('Share of messages of normal priority, and of streams.', share(20)),
    lowShare: integer('Share of messages of low priority.', share(10)),
  },
)

export const poolSettings = group('The sessions that this agent opens.', {
  sessionsMin: integer(
    'Number of idle sessions that are kept open, beginning with those used last.',
    {
      default: 5,
      min: 0,
      max: 100_000,
      unit: 'sessions',
    },
  ),
  sessionsMax: integer('Maximum number of sessions that this agent keeps open.', {
    default: 50,
    min: 1,
    max: 100_000,
    unit: 'sessions',
  }),
  idleMs: integer(
    'Time without traffic after which an idle session is closed.',
    milliseconds(300 * second, 100, 24 * hour),
  ),
  lifetimeMs: integer(
    'Age at which a session is replaced.',
    milliseconds(hour, second, 30 * 24 * hour),
  ),
  waitersMax: integer(
    'Maximum number of connection attempts that wait while all sessions are in use.',
    {
      default: 1000,
      min: 0,
      max: 1_000_000,
      unit: 'attempts',
    },
  ),
  waitMs: integer('How long a connection attempt waits.', milliseconds(10 * second, 1, hour)),
  checkMs: integer(
    'How often the use, age and health of sessions are checked.',
    milliseconds(15 * second, 100, hour),
  ),
  missesMax: integer('Failed checks in a row that make a session unhealthy.', {
    default: 3,
    min: 1,
    max: 1000,
    unit: 'looks',
  }),
  roundTripMsMax: integer(
    'Average round-trip time above which a session is unhealthy.',
    milliseconds(5 * second, 1, hour),
  ),
  circuitFailuresMax: integer(
    'Failed connection attempts in a row after which the agent pauses for this peer.',
    {
      default: 5,
      min: 1,
      max: 1000,
      unit: 'attempts',
    },
  ),
  circuitOpenMs: integer(
    'How long the agent pauses before it tries such a peer again.',
    milliseconds(10 * second, 1, hour),
  ),
})

export const deliverySettings = group('Messages with at-least-once delivery.', {
  ttlMs: integer(
    'How long the agent tries to deliver a message. The default counts only time without progress, for up to an hour.',
    milliseconds(300 * second, 1, hour),
  ),
  outboxMessagesMax: integer('Maximum number of unacknowledged messages to one peer.', {
    default: 16_384,
    min: 1,
    max: 1_000_000,
    unit: 'messages',
  }),
  outboxBytesMax: integer('Maximum bytes of unacknowledged messages to one peer.', {
    default: 32 * mib,
    min: kib,
    max: 256 * mib,
    unit: 'bytes',
  }),
})

export const compressionSettings = group('Compression of records before they are encrypted.', {
  algorithms: selection('Algorithms that are offered and accepted, in order of preference.', {
    default: ['zstd', 'lz4', 'none'],
    choices: ['zstd', 'lz4', 'none'],
  }),
  thresholdBytes: integer('Shorter records are not compressed.', {
    default: 512,
    min: 0,
    max: packetPayloadBytesMax,
    unit: 'bytes',
  }),
})

export const requestSettings = group('Requests, which expect an answer.', {
  timeoutMs: integer(
    'Time limit for an answer. The default counts only time without progress.',
    milliseconds(60 * second, 1, 24 * hour),
  ),
})
