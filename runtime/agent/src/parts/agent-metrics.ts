// The metrics of an agent. Session events and the security log feed them. Counters that the agent
// keeps anyway are read on request, so messages cause no extra work.

import { Metrics, type Reading } from '@myelin/base'
import type { Fabric, PeerEvent } from '@myelin/fabric'
import type { SecurityLog } from '@myelin/guard'
import type { RecordBuffers } from '@myelin/session'

/** The sources of the metrics. */
export type MeteredAgent = Pick<
  Fabric,
  'counts' | 'gapCounts' | 'mailbox' | 'peers' | 'traffic' | 'watchPeers'
>

const handshakeBuckets = [0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 5]
const durationBuckets = [1, 10, 60, 600, 3600, 6 * 3600, 24 * 3600]
const volumeBuckets = [1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10]

/** Refusals because of a missing capability, by what the message was to do. */
const denials = {
  'capabilities-insufficient': 'received',
  'send-capabilities-insufficient': 'sent',
} as const

/**
 * Events that deserve an alert. They exist from the start, because for Prometheus a counter that
 * begins at 1 has not risen.
 */
const alarms = { 'fault-contained': 0, 'nnp-broken': 0, 'session-broken': 0 }

/** Counts from now on, as long as the agent lives. */
export function agentMetrics(
  agent: MeteredAgent,
  securityLog: SecurityLog,
  buffers: RecordBuffers,
): Metrics {
  const metrics = new Metrics()
  const handshakes = metrics.counter({
    name: 'myelin_handshakes',
    help: 'Handshakes by initiator and result; the reason is an error code.',
    labels: ['direction', 'result', 'reason'],
  })
  const certificateErrors = metrics.counter({
    name: 'myelin_certificate_errors',
    help: 'Refused certificates of peers, by reason.',
    labels: ['kind', 'reason'],
  })
  const revocationFailures = metrics.counter({
    name: 'myelin_revocation_check_failures',
    help: 'Failures to get revocation information, by reason.',
    labels: ['reason'],
  })
  const sessionEnded = sessionMetrics(metrics)
  const handshakeSeconds = metrics.histogram({
    name: 'myelin_handshake_seconds',
    help: 'Duration of handshakes, from the first byte to the open session.',
    unit: 'seconds',
    labels: ['kind'],
    buckets: handshakeBuckets,
  })
  agent.watchPeers((event) => {
    if (event.kind === 'connected') {
      handshakes.add(1, event.peer.direction, 'success', '')
      handshakeSeconds.observe(event.handshakeMs / 1000, event.isResumed ? 'resumed' : 'full')
    } else if (event.kind === 'dial-failed') handshakes.add(1, 'out', 'failure', event.code)
    else if (event.kind === 'disconnected') sessionEnded(event)
  })
  securityLog.watch(({ kind, reason = '' }) => {
    if (kind === 'handshake-refused') handshakes.add(1, 'in', 'failure', reason)
    else if (kind.startsWith('certificate-')) certificateErrors.add(1, kind, reason)
    if (kind === 'authority-unheard') revocationFailures.add(1, 'unreachable')
    else if (kind === 'revocation-list-refused' || reason === 'revocation_unknown')
      revocationFailures.add(1, reason)
  })
  readAgent(metrics, agent, securityLog)
  metrics.read(
    'counter',
    {
      name: 'myelin_record_buffers',
      help: 'Buffers for records, taken from the pool or newly allocated.',
      labels: ['source'],
    },
    () => [
      [['pool'], buffers.hits],
      [['new'], buffers.misses],
    ],
  )
  return metrics
}

type SessionEnd = Extract<PeerEvent, { kind: 'disconnected' }>

function sessionMetrics(metrics: Metrics): (event: SessionEnd) => void {
  const seconds = metrics.histogram({
    name: 'myelin_session_duration_seconds',
    help: 'Duration of sessions that have ended.',
    unit: 'seconds',
    buckets: durationBuckets,
  })
  const bytes = metrics.histogram({
    name: 'myelin_session_volume_bytes',
    help: 'Bytes on the wire in sessions that have ended, in both directions.',
    unit: 'bytes',
    buckets: volumeBuckets,
  })
  return ({ durationMs, stats }) => {
    seconds.observe(durationMs / 1000)
    bytes.observe(stats.bytesSent + stats.bytesReceived)
  }
}

/** Counters that the agent keeps itself. */
function readAgent(metrics: Metrics, agent: MeteredAgent, securityLog: SecurityLog): void {
  metrics.read('gauge', { name: 'myelin_peers', help: 'Peers with an open session.' }, () => [
    [[], agent.peers().length],
  ])
  const ways = (counted: 'messages' | 'bytes'): Reading => {
    const { messagesSent, messagesReceived, bytesSent, bytesReceived } = agent.traffic()
    const [sent, received] =
      counted === 'messages' ? [messagesSent, messagesReceived] : [bytesSent, bytesReceived]
    return [
      [['sent'], sent],
      [['received'], received],
    ]
  }
  const labels = ['direction']
  metrics.read(
    'counter',
    { name: 'myelin_messages', help: 'Messages in all sessions.', labels },
    () => ways('messages'),
  )
  metrics.read(
    'counter',
    { name: 'myelin_wire_bytes', help: 'Bytes on the wire.', unit: 'bytes', labels },
    () => ways('bytes'),
  )
  metrics.read(
    'counter',
    {
      name: 'myelin_messages_taken',
      help: 'Messages by what became of them.',
      labels: ['outcome'],
    },
    () => Object.entries(agent.counts).map(([outcome, count]) => [[outcome], count]),
  )
  metrics.read(
    'counter',
    { name: 'myelin_topic_gaps', help: 'Gaps in subscriptions, by reason.', labels: ['reason'] },
    () => Object.entries(agent.gapCounts).map(([reason, count]) => [[reason], count]),
  )
  metrics.read(
    'gauge',
    { name: 'myelin_mails', help: 'Mails by where they are stored.', labels: ['place'] },
    () => {
      const { unread, outbox, deadLetters } = agent.mailbox.stats
      return [
        [['inbox'], unread.messages],
        [['outbox'], outbox.reduce((sum, { messages }) => sum + messages, 0)],
        [['dead-letters'], deadLetters],
      ]
    },
  )
  metrics.read(
    'counter',
    { name: 'myelin_security_events', help: 'Security events by kind.', labels: ['kind'] },
    () =>
      Object.entries({ ...alarms, ...securityLog.counts }).map(([kind, count]) => [[kind], count]),
  )
  metrics.read(
    'counter',
    {
      name: 'myelin_capability_denials',
      help: 'Messages that were refused because of a missing capability.',
      labels,
    },
    () => Object.entries(denials).map(([kind, way]) => [[way], securityLog.counts[kind] ?? 0]),
  )
}
