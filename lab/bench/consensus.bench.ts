// Clusters of agents. With Raft: the values that an outside client stores in a second at the leader of three, beside etcd with
// its own `benchmark put`; how long one takes at low load; and how long nothing is decided when the leader dies. With PBFT:
// operations in a second, with more and more members. Rows that say "inside" call `agent.cluster` in the process of a member.
// Each value is synced to the disks of a majority before it counts. All processes run on this machine.

import { AgentCluster } from './consensus/agents.ts'
import { startEtcd } from './consensus/etcd.ts'
import { hasProcessorTime, type Store } from './consensus/puts.ts'
import {
  type Bench,
  type BenchOptions,
  type Contender,
  type Contest,
  defineBench,
  percentile,
} from './harness.ts'

/** A follower waits this long for a leader before it may call for an election. */
const electionMs = 1000
/** Calls in flight in all members of a PBFT cluster together. */
const outstanding = { empty: 4096, kilobyte: 1024 }

export const bench: Bench = defineBench({
  name: 'consensus',
  summary: 'Values that clusters agree on in a second, beside etcd, and how long they take.',
  open: async (options) => ({
    contests: contests(options),
    [Symbol.asyncDispose]: async () => {},
  }),
})

/** One cluster after the other, because idle ones would take processor time from the others. */
async function* contests(options: BenchOptions): AsyncGenerator<Contest> {
  const all = [crashContests, failoverContests, lockContests, ...[4, 7, 10, 13].map(lieContests)]
  for (const open of all) yield* open(options)
}

async function* crashContests({ isQuick = false, only = '', note }: BenchOptions) {
  const titles = ['1 at a time', '64 at a time', '1024 at a time', 'low load']
  if (!titles.some((title) => title.includes(only))) return
  await using open = new AsyncDisposableStack()
  const agents = open.use(await AgentCluster.start(3, 'crashes'))
  const stores: [string, Store][] = [['myelin', agents]]
  const etcd = await startEtcd()
  if (typeof etcd === 'string') note?.(`etcd is left out, so its goals are not checked: ${etcd}`)
  else stores.push([etcd.name, open.use(etcd)])
  const named = (outstanding: number) =>
    `values stored by an outside client, ${outstanding} at a time`
  const contest = (outstanding: number, count: number, atLeast: number): Contest => ({
    title: `${outstanding} at a time`,
    metrics: [
      {
        metric: named(outstanding),
        unit: '/s',
        goals: stores.slice(1).map(([peer]) => ({ peer, atLeast })),
      },
      ...(hasProcessorTime
        ? [{ metric: `${named(outstanding)}, processor time`, unit: 'µs' }]
        : []),
    ],
    contenders: stores.map(
      ([name, store]): Contender => ({
        name,
        sample: async () => {
          const puts = isQuick ? count / 10 : count
          const { perSecond, processorMs } = await store.put(outstanding, puts)
          return [perSecond, (processorMs / puts) * 1000]
        },
      }),
    ),
  })
  // A thousand single puts are too few for V8 to compile their path.
  if (!isQuick) for (const [, store] of stores) await store.put(8, 5_000)
  yield contest(1, 1_000, 1)
  yield contest(64, 8_000, 1.5)
  yield contest(1024, 10_000, 1)
  const count = isQuick ? 20 : 300
  yield {
    title: 'low load',
    metrics: [{ metric: 'time to store a value from inside the leader, p50', unit: 'ms' }],
    contenders: [
      { name: 'myelin', sample: async () => [await agents.putMs(count)] },
      { name: 'one agent alone', sample: async () => [await agents.callMs(count)] },
    ],
  }
}

async function* failoverContests({ isQuick = false, only = '' }: BenchOptions) {
  const title = 'failover'
  if (!title.includes(only)) return
  await using cluster = await AgentCluster.start(3, 'crashes')
  const sample = async () => {
    const times: number[] = []
    for (let kills = isQuick ? 1 : 10; kills > 0; kills -= 1) times.push(await cluster.failover())
    return [percentile(times, 0.5), Math.max(...times)]
  }
  yield {
    title,
    roundsMax: 1,
    metrics: [
      { metric: 'leader killed until the next value is stored, p50', unit: 'ms' },
      {
        metric: 'leader killed until the next value is stored, longest',
        unit: 'ms',
        goals: [{ atMost: 2 * electionMs }],
      },
    ],
    contenders: [{ name: 'myelin', sample }],
  }
}

async function* lockContests({ isQuick = false, only = '' }: BenchOptions) {
  const title = 'lock'
  if (!title.includes(only)) return
  await using cluster = await AgentCluster.start(3, 'crashes')
  const forMs = isQuick ? 2000 : 6000
  const sample = async () => {
    const turns = await cluster.turns(forMs)
    const all = turns.reduce((sum, one) => sum + one)
    return [(all / forMs) * 1000, Math.max(...turns) / Math.max(1, Math.min(...turns))]
  }
  yield {
    title,
    metrics: [
      { metric: 'turns of three agents at one lock', unit: '/s' },
      { metric: 'most turns of an agent, by the fewest', unit: '×', goals: [{ atMost: 1.5 }] },
    ],
    contenders: [{ name: 'myelin', sample }],
  }
}

const lieContests = (members: number) =>
  async function* ({ isQuick = false, only = '' }: BenchOptions): AsyncGenerator<Contest> {
    const title = `PBFT with ${members} members`
    if (!title.includes(only)) return
    // Others show that a larger cluster works, and no more.
    if (isQuick && members > 4) return
    await using cluster = await AgentCluster.start(members, 'lies')
    // A member that is slow at first would be replaced as the primary.
    await cluster.operations(16 * members, 200 * members, 1024)
    const count = isQuick ? 400 : members === 4 ? 20_000 : 4_000
    const goal = (atLeast: number) => (members === 4 ? { goals: [{ atLeast }] } : {})
    const named = (what: string) => `${what}, from inside ${members} PBFT members`
    yield {
      title,
      roundsMax: members === 4 ? 3 : 1,
      metrics: [
        { metric: named('empty operations'), unit: '/s', ...goal(20_000) },
        { metric: named('values of 1 KiB stored'), unit: '/s', ...goal(10_000) },
      ],
      contenders: [
        {
          name: 'myelin',
          sample: async () => [
            await cluster.operations(outstanding.empty, count, 0),
            await cluster.operations(outstanding.kilobyte, count / 2, 1024),
          ],
        },
      ],
    }
  }
