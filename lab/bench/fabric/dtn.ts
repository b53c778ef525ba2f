// Bundles: how many a node takes over each second, on disk before it says so, and what a single one costs.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock, systemRandom } from '@myelin/base/system'
import {
  BundleNode,
  createBundle,
  decodeBundle,
  dtnEpochMs,
  encodeBundle,
  type StoreChanges,
  sprayAndWaitRouter,
} from '@myelin/dtn'
import { BundleDatabase } from '@myelin/dtn/shell'
import type { Arena, Contest } from '../harness.ts'
import { type Measured, timed } from '../micro/timing.ts'

const payload = systemRandom.fill(new Uint8Array(1024))
const hourMs = 3_600_000
/** Bundles that a neighbour has in flight at once. */
const batch = 2_000

const full = { bundles: 40_000, turnMs: 100 } as const
const quick = { bundles: 4_000, turnMs: 2 } as const

export function openDtnContests({ isQuick = false }: { readonly isQuick?: boolean } = {}): Arena {
  const amounts = isQuick ? quick : full
  const folder = mkdtempSync(join(tmpdir(), 'myelin-bench-dtn-'))
  return {
    contests: [
      storing('bundles of 1 KiB taken over', amounts.bundles, folder, throughNode),
      storing('bundles of 1 KiB stored', amounts.bundles, folder, intoStore),
      ...timed(amounts, singleBundles()),
    ],
    [Symbol.asyncDispose]: async () => rmSync(folder, { recursive: true }),
  }
}

type Task = (bundles: readonly Uint8Array[], store: BundleDatabase) => Promise<void>

/** Each turn begins with an empty store. */
function storing(title: string, count: number, folder: string, task: Task): Contest {
  let turn = 0
  const sample = async () => {
    turn += 1
    const path = join(folder, `${turn}-${task.name}.db`)
    const bundles = Array.from({ length: count }, (_, i) => bundleBytes(i))
    using store = BundleDatabase.open(path)
    const startMs = performance.now()
    await task(bundles, store)
    return [(count / (performance.now() - startMs)) * 1000]
  }
  const metrics = [{ metric: title, unit: 'bundles/s', goals: [{ atLeast: 20_000 }] }]
  return { title, metrics, contenders: [{ name: 'myelin', sample }] }
}

/** Decoded, judged, known from then on, and synced. */
async function throughNode(bundles: readonly Uint8Array[], store: BundleDatabase): Promise<void> {
  await using node = new BundleNode({
    node: 'dtn://relay/',
    clock: systemClock,
    random: systemRandom,
    store,
    router: sprayAndWaitRouter(),
    limits: { neighbourShareMax: 1 },
  })
  let next = 0
  // While the disk syncs what one has brought, the other one brings more.
  const neighbour = async () => {
    while (next < bundles.length) {
      const some = bundles.slice(next, next + batch)
      next += batch
      const taken = await Promise.all(some.map((bytes) => node.take(bytes, 'dtn://rover/')))
      if (taken.some(({ ok }) => !ok)) throw new Error('a bundle is refused')
    }
  }
  await Promise.all([neighbour(), neighbour()])
}

async function intoStore(bundles: readonly Uint8Array[], store: BundleDatabase): Promise<void> {
  const none = { copies: [], drop: [], forget: [] } satisfies Partial<StoreChanges>
  for (let at = 0; at < bundles.length; at += batch) {
    const some = bundles.slice(at, at + batch)
    const keep = some.map((bytes, i) => {
      const id = `dtn://rover/mail 850000000000 ${at + i}`
      return { id, bytes, arrivedMs: 0, copies: 1, from: 'dtn://rover/' as const }
    })
    await store.commit({ ...none, keep })
  }
}

function singleBundles(): readonly Measured[] {
  const encoded = bundleBytes(0)
  const decoded = decodeBundle(encoded)
  if (!decoded.ok) throw new Error('a bundle does not decode')
  return [
    { title: 'encoding a bundle of 1 KiB', ours: () => encodeBundle(decoded.value) },
    { title: 'decoding a bundle of 1 KiB', ours: () => decodeBundle(encoded) },
  ]
}

function bundleBytes(sequence: number): Uint8Array {
  return encodeBundle(
    createBundle({
      source: 'dtn://rover/mail',
      destination: 'dtn://gate/mail',
      created: { timeMs: systemClock.wallMs() - dtnEpochMs, sequence },
      lifetimeMs: hourMs,
      extensions: { ageMs: 0, hops: { limit: 32, count: 1 } },
      payload,
    }),
  )
}
