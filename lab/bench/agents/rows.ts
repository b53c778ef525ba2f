// The rows of the benches "agents", "two-hosts" and "links": what is called, beside which rivals, with which goal.

import type { Goal } from '../harness.ts'
import type { Entrant } from './team.ts'
import type { Traffic } from './traffic.ts'

export interface Row {
  readonly title: string
  readonly unit: string
  readonly traffic: Traffic
  readonly rivals: readonly RivalTitle[]
  readonly goals?: readonly Goal[]
  /** For the processor time of one message. */
  readonly costGoals?: readonly Goal[]
  /** One long turn instead of rounds, so that no burst of a rate limit can carry the figure. */
  readonly isSustained?: boolean
  /** The length of a turn, if half a second is too short. */
  readonly turnMs?: number
}

const nats = 'nats.js'
const natsTuned = 'nats.js, noAsyncTraces'
const zeromq = 'zeromq.js CURVE'
const synced = 'JetStream, sync always'
const unsynced = 'JetStream, no sync'
const floor = 'floor: a bare program'
const mailFloor = 'floor: a bare program with two syncs'
export const natsBench = 'nats bench (Go)'

export const entrants = {
  [nats]: { product: 'nats' },
  [natsTuned]: { product: 'nats', isTuned: true },
  [zeromq]: { product: 'zeromq' },
  [floor]: { product: 'bare' },
  [mailFloor]: { product: 'bare-mail' },
  [synced]: { product: 'nats', isTuned: true, jetStream: 'sync_interval: always' },
  [unsynced]: { product: 'nats', isTuned: true },
} as const satisfies Record<string, Entrant>

export type RivalTitle = keyof typeof entrants | typeof natsBench

const kib = 1024
const times = (atLeast: number, peer: RivalTitle): readonly Goal[] => [{ peer, atLeast }]

export const rows: readonly Row[] = [
  {
    title: 'send, 1 KiB',
    unit: 'messages/s',
    traffic: { call: 'send', size: kib },
    rivals: [nats, natsBench, zeromq, floor],
    goals: times(2, nats),
  },
  {
    title: 'send, 1 KiB, sustained',
    unit: 'messages/s',
    traffic: { call: 'send', size: kib },
    rivals: [nats, floor],
    goals: times(2, nats),
    isSustained: true,
  },
  {
    title: 'send, small JSON',
    unit: 'messages/s',
    traffic: { call: 'send', size: 'json' },
    rivals: [nats, zeromq],
    goals: times(1.5, nats),
  },
  {
    title: 'send, 64 KiB',
    unit: 'messages/s',
    traffic: { call: 'send', size: 64 * kib },
    rivals: [nats, natsBench, zeromq, floor],
    goals: times(2, zeromq),
  },
  {
    title: 'send, 1 MiB',
    unit: 'messages/s',
    traffic: { call: 'send', size: kib * kib },
    rivals: [nats, natsBench, zeromq, floor],
    goals: times(0.8, floor),
  },
  {
    title: 'sendMany, 64 of 1 KiB',
    unit: 'messages/s',
    traffic: { call: 'sendMany', size: kib },
    rivals: [nats, zeromq],
  },
  {
    title: 'request, 1 in flight',
    unit: 'requests/s',
    traffic: { call: 'request', size: kib },
    rivals: [nats, natsTuned, natsBench, zeromq],
    goals: times(4, nats),
  },
  {
    title: 'request, 1 in flight, without polling',
    unit: 'requests/s',
    traffic: { call: 'request', size: kib, isSleeping: true },
    rivals: [natsTuned, zeromq],
  },
  {
    title: 'request, 64 in flight',
    unit: 'requests/s',
    traffic: { call: 'request', size: kib, inFlight: 64 },
    rivals: [nats, natsTuned, zeromq],
    goals: times(3, nats),
  },
  // ZeroMQ has no mail, and its topics drop messages instead of slowing the publisher down.
  {
    title: 'topic, 1 subscriber',
    unit: 'messages/s',
    traffic: { call: 'publish', size: kib },
    rivals: [nats, floor],
    goals: times(1.75, nats),
  },
  {
    title: 'topic, 4 subscribers',
    unit: 'messages/s',
    traffic: { call: 'publish', size: kib, receivers: 4 },
    rivals: [nats, floor],
    goals: times(0.85, floor),
  },
  {
    title: 'topic, 16 subscribers',
    unit: 'messages/s',
    traffic: { call: 'publish', size: kib, receivers: 16 },
    rivals: [nats, floor],
    goals: times(0.85, floor),
  },
  {
    title: 'retained topic, 100 in flight',
    unit: 'messages/s',
    traffic: { call: 'retain', size: kib, inFlight: 100 },
    rivals: [synced, unsynced],
    goals: times(1, synced),
  },
  {
    title: 'mail, 1 in flight',
    unit: 'mails/s',
    traffic: { call: 'mail', size: kib },
    rivals: [synced, unsynced, mailFloor],
    goals: times(0.85, mailFloor),
    costGoals: [{ peer: mailFloor, atMost: 1.4 }],
  },
  {
    title: 'mail, 100 in flight',
    unit: 'mails/s',
    traffic: { call: 'mail', size: kib, inFlight: 100 },
    rivals: [synced, unsynced, mailFloor],
    goals: times(0.6, mailFloor),
  },
]

/** A turn has to last many round trips. */
export const farRows: readonly Row[] = (
  [
    {
      title: 'far link, send, 1 KiB',
      unit: 'messages/s',
      traffic: { call: 'send', size: kib },
      rivals: [nats],
    },
    {
      title: 'far link, request, 64 in flight',
      unit: 'requests/s',
      traffic: { call: 'request', size: kib, inFlight: 64 },
      rivals: [nats],
    },
    {
      title: 'far link, mail, 100 in flight',
      unit: 'mails/s',
      traffic: { call: 'mail', size: kib, inFlight: 100 },
      rivals: [synced],
    },
  ] as const
).map((row) => ({ ...row, turnMs: 4_000 }))
