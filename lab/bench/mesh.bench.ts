// The mesh (docs/concepts/mesh.md, docs/guides/networks/transports.md#libp2p): connections, circuits, gossip and the DHT, beside libp2p.
// And what a mesh of whole agents costs each member.

import { trafficTimes } from '../sim/mesh/traffic.ts'
import { type Arena, type Bench, type BenchOptions, type Contest, defineBench } from './harness.ts'
import { checkingArena } from './mesh/checking.ts'
import { circuitArena } from './mesh/circuits.ts'
import { connectionArena } from './mesh/connections.ts'
import { gossipArena } from './mesh/gossip.ts'
import { lookupArena } from './mesh/lookups.ts'
import { wholeAgentsArena } from './mesh/whole-agents.ts'

const full = {
  connections: { kilobyte: 20_000, bulk: 200, roundTrips: 3_000, handshakes: 20, idle: 1_000 },
  circuits: { circuits: 20, messages: 20_000 },
  gossip: { members: 1_000, messages: 10 },
  crowd: { members: 10_000, messages: 1 },
  checking: { messages: 10_000 },
  lookups: { nodes: 100, lookups: 5, quietMs: 1_000 },
  whole: {
    startMs: trafficTimes.startMs,
    sizes: [10, 30, 100, 300],
    baseSize: 30,
    formMsMax: 360_000,
    // A member with the bounded view has its last early refresh after 425 s, whose sessions end 45 s
    // later. The next one follows within 15 minutes, and is part of its idle traffic.
    settleMs: { full: trafficTimes.settleMs, bounded: 480_000 },
    idleMs: { full: trafficTimes.idleMs, bounded: 900_000 },
    requests: 30,
    sessions: { peers: 8, messages: 10, restMs: 120_000 },
  },
} as const
const quick = {
  connections: { kilobyte: 1_000, bulk: 4, roundTrips: 50, handshakes: 2, idle: 5 },
  circuits: { circuits: 2, messages: 500 },
  gossip: { members: 50, messages: 2 },
  crowd: { members: 100, messages: 1 },
  checking: { messages: 640 },
  lookups: { nodes: 8, lookups: 2, quietMs: 0 },
  whole: {
    sizes: [4, 8],
    baseSize: 4,
    startMs: 100,
    formMsMax: 120_000,
    settleMs: { full: 3_000, bounded: 1_000 },
    // Members with the full view compare their lists every 30 s on average, which is a third of their idle traffic.
    idleMs: { full: 30_000, bounded: 1_000 },
    requests: 3,
    sessions: { peers: 2, messages: 1, restMs: 0 },
  },
} as const

export const bench: Bench = defineBench({
  name: 'mesh',
  summary: 'Connections, circuits, gossip to 10,000 members and a DHT of 100 nodes, beside libp2p.',
  open: async ({ isQuick = false, only = '', note }) => ({
    contests: contestsOf(isQuick ? quick : full, only, note),
    [Symbol.asyncDispose]: async () => {},
  }),
})

/** What one part has opened is gone before the next begins. */
async function* contestsOf(
  amounts: typeof full | typeof quick,
  only: string,
  note: BenchOptions['note'],
): AsyncGenerator<Contest> {
  // With how the titles of a part begin, where they begin alike.
  const parts: readonly (readonly [title: string, open: () => Promise<Arena>])[] = [
    ['', () => connectionArena(amounts.connections)],
    ['', () => circuitArena(amounts.circuits)],
    ['gossip checked', async () => checkingArena(amounts.checking)],
    ['gossip delay', async () => gossipArena(amounts.gossip)],
    ['gossip delay', async () => gossipArena(amounts.crowd)],
    ['lookup', async () => lookupArena(amounts.lookups)],
    ['whole agents', async () => wholeAgentsArena(amounts.whole, note)],
  ]
  const isAskedFor = ([title]: readonly [title: string, open: unknown]) =>
    title !== '' && only !== '' && (title.startsWith(only) || only.startsWith(title))
  // To open the others takes a minute.
  const askedFor = parts.filter(isAskedFor)
  for (const [, open] of askedFor.length > 0 ? askedFor : parts) {
    await using arena = await open()
    yield* arena.contests
  }
}
