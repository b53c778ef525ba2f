// What the calls of a Raft cluster cost when it is large, beside one with a hundredth of its keys. Each
// has three members with homes and default settings, in processes of their own.

import { LargeCluster } from './consensus/large-cluster.ts'
import { type Contest, defineBench, type Metric } from './harness.ts'

type Task = 'fill' | 'use' | 'add'

const disturbances = (during: string): Metric[] => [
  { metric: `${during}: longest pause, in processor time`, unit: 'ms' },
  { metric: `${during}: elections and lost locks`, unit: '' },
]

/** What each task reports, in its order. */
const tasks: Readonly<Record<Task, readonly Metric[]>> = {
  fill: [
    { metric: 'filling: processor time of a member for a key', unit: 'µs' },
    ...disturbances('filling'),
  ],
  use: [
    { metric: 'opening, in processor time', unit: 'ms' },
    { metric: 'then catching up on 100 changes, in processor time', unit: 'ms' },
    { metric: 'first `list` of 100 keys, in processor time', unit: 'ms' },
    { metric: 'later `list` of 100 keys', unit: 'ms' },
    { metric: '`get`', unit: 'ms' },
    { metric: '`put`', unit: 'ms' },
    { metric: 'memory of that member', unit: 'MB' },
  ],
  add: [{ metric: 'adding: processor time of a voter', unit: 'ms' }, ...disturbances('adding')],
}

export const bench = defineBench({
  name: 'cluster-size',
  summary: 'The calls of a large cluster, beside those of a small one.',
  open: async ({ isQuick = false, size = isQuick ? 5000 : 1_000_000 }) => {
    await using open = new AsyncDisposableStack()
    const large = open.use(await LargeCluster.start(size))
    const small = open.use(await LargeCluster.start(size / 100))
    const titleOf = ({ keys }: LargeCluster) => `${keys.toLocaleString('en-US')} keys`
    const contests = (Object.keys(tasks) as Task[]).map(
      (task): Contest => ({
        // Each task needs those before it, so `--only` cannot choose among them.
        title: titleOf(large),
        metrics: tasks[task].map((one) => ({ ...one, metric: `${one.metric}, ${titleOf(large)}` })),
        contenders: [
          { name: 'myelin', sample: () => large[task]() },
          { name: titleOf(small), sample: () => small[task]() },
        ],
        isCold: true,
        ...(task !== 'use' && { roundsMax: 1 }),
      }),
    )
    const clusters = open.move()
    return { contests, [Symbol.asyncDispose]: () => clusters.disposeAsync() }
  },
})
