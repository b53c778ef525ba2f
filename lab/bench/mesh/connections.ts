// Agents beside nodes of libp2p, each pair in two processes, over TCP. And nodes of libp2p with our handshake beside those
// with its own.

import {
  type Amounts,
  bulk,
  closeParties,
  flood,
  idle,
  openParty,
  type Party,
  roundTrips,
} from '../contests.ts'
import type { Arena } from '../harness.ts'
import { payloadsOf } from '../peers/payloads.ts'
import { dialing } from './dialing.ts'

export type ConnectionAmounts = Pick<
  Amounts,
  'kilobyte' | 'bulk' | 'roundTrips' | 'handshakes' | 'idle'
>

/** What is asked of every connection (R281). */
const most = { connectMs: 100, roundTripUs: 50_000, peerKiB: 1024 } as const
const messagesPerSecond = 10_000
/** 10 MB for 1,000 peers, rounded down. */
const peerHeapKiB = 9.75

export async function connectionArena(amounts: ConnectionAmounts): Promise<Arena> {
  const names = ['agents', 'libp2p', 'libp2p-hybrid'] as const
  const parties = await Promise.all(names.map((name) => openParty(name, undefined)))
  const [agent, libp2p, hybrid] = parties as [Party, Party, Party]
  const all = [agent, libp2p]
  const handshakes = [hybrid, libp2p]
  const connect = (title: string, those: readonly Party[]) => {
    const diallers = those.map(({ name, kind, far }) => ({
      name,
      dial: () => kind.dial(far.address),
    }))
    const goals = [{ atMost: most.connectMs }]
    return dialing(title, diallers, { count: amounts.handshakes, goals })
  }
  const trip = { goals: [], goalsP99: [{ atMost: most.roundTripUs }] }
  const withHybrid = 'libp2p with our handshake'
  return {
    contests: [
      connect('connection latency: an agent starts and is connected', all),
      roundTrips(all, amounts.roundTrips, { title: 'round trip: 1 KiB between agents', ...trip }),
      flood(all, payloadsOf(1024), amounts.kilobyte, {
        title: 'throughput: 1 KiB messages to one agent',
        goals: [{ atLeast: messagesPerSecond }],
      }),
      {
        ...idle(all, amounts.idle, undefined, {
          title: `memory per peer of ${amounts.idle.toLocaleString('en-US')}`,
          goals: [{ atMost: most.peerKiB }],
          goalsHeap: [],
          goalsHeapAlone: [{ atMost: peerHeapKiB }],
        }),
        // Each turn starts a thousand peers, and memory hardly varies.
        roundsMax: 1,
      },
      connect(`${withHybrid}: a node starts and is connected`, handshakes),
      roundTrips(handshakes, amounts.roundTrips, {
        title: `${withHybrid}: 1 KiB and back`,
        goals: [{ peer: 'libp2p', atMost: 1.1 }],
        goalsP99: [],
      }),
      bulk(handshakes, amounts.bulk, {
        title: `${withHybrid}: 1 MiB messages`,
        goals: [{ peer: 'libp2p', atLeast: 0.9 }],
      }),
    ],
    [Symbol.asyncDispose]: () => closeParties(parties),
  }
}
