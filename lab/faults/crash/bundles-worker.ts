// Takes bundles, many at once, hands some on, and tells each that it has promised, until it is killed.

import { systemClock, systemRandom } from '@myelin/base/system'
import {
  BundleNode,
  createBundle,
  dtnEpochMs,
  type Endpoint,
  encodeBundle,
  staticRouter,
} from '@myelin/dtn'
import { BundleDatabase } from '@myelin/dtn/shell'
import { answer } from './answer.ts'
import { type BundleAnswer, bundlesIn, digestOf } from './bundles.ts'

const store = BundleDatabase.open(bundlesIn(process.argv[2] ?? ''))
const router = staticRouter({ routes: new Map([['dtn://far/', 'dtn://next/']]) })
const node = new BundleNode({
  node: 'dtn://relay/',
  clock: systemClock,
  random: systemRandom,
  store,
  router,
})
const tell = (value: BundleAnswer) => answer(value)
node.attach({ neighbour: 'dtn://next/', bundleBytesMax: 2 ** 20, send: async () => 'taken' })
await Promise.all(Array.from({ length: 16 }, (_, i) => take(i)))

async function take(worker: number): Promise<never> {
  for (let count = 0; ; count += 1) {
    const isPassedOn = Math.random() < 0.5
    const source: Endpoint = `dtn://w${worker}/${process.pid}`
    const created = { timeMs: Date.now() - dtnEpochMs, sequence: count }
    const bytes = encodeBundle(
      createBundle({
        source,
        destination: isPassedOn ? 'dtn://far/mail' : 'dtn://lost/mail',
        created,
        lifetimeMs: 3_600_000,
        payload: systemRandom.fill(new Uint8Array(Math.random() * 2000)),
      }),
    )
    const taken = await node.take(bytes, `dtn://w${worker}/`)
    const kept = `${source} ${created.timeMs} ${created.sequence}`
    if (taken.ok) tell({ kept, sha256: digestOf(bytes) })
  }
}
