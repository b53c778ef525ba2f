// What a vault costs: signed changes that are on the disk, beside libraries that merge documents in
// memory; and merging, opening and comparing copies with many entries.

import { systemRandom } from '@myelin/base/system'
import { AgentKeys } from '@myelin/identity'
import { type Contest, defineBench, type Goal, median, percentile } from './harness.ts'
import { historyContests } from './vault/histories.ts'
import { type Library, libraries } from './vault/libraries.ts'
import { meet, receiveEach } from './vault/meeting.ts'
import { bytesOf, Copies, type Copy, fill, keyOf, pull, type Writes } from './vault/own.ts'

const writersCount = 50

export const bench = defineBench({
  name: 'vault',
  summary: 'Changes of a vault in a second, beside Automerge, Yjs and Loro.',
  layer: 'vaults on disk; only the rows of newcomers have agents',
  open: async ({ isQuick = false, only = '', note }) => {
    const size = isQuick ? 20_000 : 1_000_000
    const copies = new Copies()
    const others = await libraries(note)
    const goals: Goal[] = [{ atLeast: 50_000 }, { peer: 'automerge', atLeast: 1 }]
    const batched = { count: isQuick ? 5000 : 20_000, keys: 10_000, each: 100, inFlight: 16 }
    const single = { count: isQuick ? 50 : 500, keys: 10_000, each: 1, inFlight: 1 }
    async function* contests(): AsyncGenerator<Contest> {
      const many = 'values written, 16 transactions of 100 in flight'
      yield writeContest(many, batched, { copies, others, goals })
      yield writeContest('values written, one at a time', single, { copies, others, goals: [] })
      for (const entries of [size / 10, size])
        if (titleOf(entries).includes(only)) yield await largeVault(copies, entries)
      yield* historyContests({ others, isQuick, only })
    }
    return { contests: contests(), [Symbol.asyncDispose]: async () => {} }
  },
})

interface WriteParts {
  readonly copies: Copies
  readonly others: readonly Library[]
  readonly goals: readonly Goal[]
}

function writeContest(title: string, writes: Writes, parts: WriteParts): Contest {
  const { copies, others, goals } = parts
  return {
    title,
    metrics: [{ metric: title, unit: '/s', goals }],
    contenders: [
      { name: 'myelin', sample: async () => [await writeAll(copies, writes)] },
      ...others.map(({ name, write }) => ({
        name,
        sample: async () => {
          const startMs = performance.now()
          write(writes.count, writes.keys, writes.each)
          return [perSecond(writes.count, startMs)]
        },
      })),
    ],
  }
}

async function writeAll(copies: Copies, writes: Writes): Promise<number> {
  const { vault } = copies.open(copies.newPath())
  const startMs = performance.now()
  await fill(vault, writes)
  const rate = perSecond(writes.count, startMs)
  await vault[Symbol.asyncDispose]()
  return rate
}

function titleOf(entries: number): string {
  return `${entries.toLocaleString('en-US')} entries`
}

/**
 * Two copies with so many entries. Without a connection, many agents change entries in one of them
 * that are also changed in the other.
 */
async function largeVault(copies: Copies, entries: number): Promise<Contest> {
  const [path, otherPath] = [copies.newPath(), copies.newPath()]
  const writers = Array.from({ length: writersCount }, () => AgentKeys.generate(systemRandom))
  let ours = copies.open(path)
  for (const { agent } of writers) await ours.vault.permit(agent, [{ may: ['read', 'write'] }])
  await fill(ours.vault, { count: entries, keys: entries, each: 1000, inFlight: 16 })
  const copy = copies.open(otherPath)
  pull(copy, ours.vault)
  await copy.vault[Symbol.asyncDispose]()
  let turn = 0
  /** Both copies change the same 100 entries. Returns the other one. */
  const diverge = async (): Promise<Copy> => {
    turn += 1
    const changed = Array.from({ length: 100 }, (_, i) => keyOf((i * 7919 + turn) % entries))
    for (const key of changed) await ours.vault.set(key, 'ours')
    for (const [i, writer] of writers.entries()) {
      const { vault } = copies.open(otherPath, writer)
      for (const key of changed.slice(2 * i, 2 * i + 2)) await vault.set(key, 'theirs')
      await vault[Symbol.asyncDispose]()
    }
    return copies.open(otherPath, writers[0])
  }
  const sample = async () => {
    await ours.vault[Symbol.asyncDispose]()
    const bytes = bytesOf(path) / entries
    const startMs = performance.now()
    ours = copies.open(path)
    ours.vault.get(keyOf(0))
    const openedMs = performance.now() - startMs
    let theirs = await diverge()
    const mergesMs = timeMerges(ours)
    const receivedMs = await receiveEach(ours, theirs)
    const mergeMs = percentile(mergesMs, 0.99)
    pull(theirs, ours.vault)
    await theirs.vault[Symbol.asyncDispose]()
    theirs = await diverge()
    const [all, finding] = await meet(ours, theirs)
    await theirs.vault[Symbol.asyncDispose]()
    return [
      openedMs,
      median(receivedMs),
      percentile(receivedMs, 0.99),
      mergeMs,
      all,
      finding,
      bytes,
    ]
  }
  const size = titleOf(entries)
  const conflict = 'conflict checked, merged and on disk'
  const sent = `sent to settle 100 conflicts with ${writersCount} writers`
  return {
    title: size,
    metrics: [
      { metric: `opened, ${size}`, unit: 'ms', goals: [{ atMost: 50 }] },
      { metric: `${conflict}, p50, ${size}`, unit: 'ms' },
      { metric: `${conflict}, p99, ${size}`, unit: 'ms', goals: [{ atMost: 1 }] },
      { metric: `of that, merging alone, p99, ${size}`, unit: 'ms' },
      { metric: `${sent}, ${size}`, unit: 'bytes' },
      { metric: `of that, to find them, ${size}`, unit: 'bytes', goals: [{ atMost: 10_000 }] },
      { metric: `on disk for an entry, ${size}`, unit: 'bytes' },
    ],
    contenders: [{ name: 'myelin', sample }],
  }
}

/** Fills with the time that this copy takes to merge each batch, until it is closed. */
function timeMerges({ vault: { replica } }: Copy): readonly number[] {
  const timesMs: number[] = []
  const take = replica.take.bind(replica)
  replica.take = (...words) => {
    const startMs = performance.now()
    const taken = take(...words)
    timesMs.push(performance.now() - startMs)
    return taken
  }
  return timesMs
}

function perSecond(count: number, startMs: number): number {
  return (count / (performance.now() - startMs)) * 1000
}
