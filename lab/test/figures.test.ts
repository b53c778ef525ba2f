// The kept runs in lab/bench/results reach the figures that the design documents ask for, so that a renewed file cannot miss
// one unnoticed. No product code runs here: these tests prove no row of requirements.ts, where such rows are `measured`.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import type { BenchRow } from '../bench/harness.ts'
import { keptRuns } from '../bench/kept.ts'

const rowsOf = (bench: string) => keptRuns(bench).flatMap(({ rows }) => rows)

/** The rows of a metric in the kept runs of a bench. */
function kept(bench: string, metric: string): readonly BenchRow[] {
  const found = rowsOf(bench).filter((row) => row.metric === metric)
  assert.ok(found.length > 0, `${bench}.json has no "${metric}"`)
  return found
}

const figureOf = (bench: string, metric: string) => kept(bench, metric)[0]?.value ?? Number.NaN

/** For a bound that the same code meets or misses by the processor: the manual lists the goal as not met exactly if it is not. */
function isMetOrListed(goal: string, isMet: boolean): void {
  const page = readFileSync(new URL('../../design/evidence/README.md', import.meta.url), 'utf8')
  const advice = isMet ? 'is met: remove it from' : 'is missed: add it to'
  assert.equal(
    page.includes(`| ${goal} |`),
    !isMet,
    `"${goal}" ${advice} design/evidence/README.md`,
  )
}

test('an answer over TCP on one machine takes less than 100 µs, so less than 1 ms', () => {
  assert.ok(figureOf('speed', '1 KiB round trip over TCP, p50') < 100)
  assert.ok(figureOf('session', '1 KiB round trip, p50') < 100)
})

test('agents send 100,000 messages a second, and answer within 100 µs between two hosts', () => {
  assert.ok(figureOf('agents', 'send, 1 KiB, sustained') > 100_000)
  assert.ok(figureOf('two-hosts', 'request, 1 in flight: round trip, p50') < 100)
})

test('to the round trip of the path a session adds far less than 10 ms', () => {
  const beside = kept('speed', '1 KiB round trip over TCP, p99')
  const { value, peerValue = Number.NaN } = beside.find(({ peer }) => peer === 'node:net') ?? {
    value: Number.NaN,
  }
  assert.ok(value - peerValue < 10_000)
})

test('one connection over TCP carries more than a million messages a second', () => {
  assert.ok(figureOf('speed', '64 B messages, one way') > 1_000_000)
  assert.ok(figureOf('speed', '1 KiB messages, one way') > 100_000)
})

test('agents add less than 10 ms to a wide-area link, and answer within 50 ms at the edge', () => {
  assert.ok(figureOf('links', 'wide-area link, request of 1 KiB, p50 above the delay') < 10)
  assert.ok(figureOf('links', 'edge link, request of 1 KiB, p50') < 50)
})

test('a Unix socket answers sooner than TCP', () => {
  const overIpc = figureOf('speed', '1 KiB round trip over IPC, p50')
  assert.ok(overIpc < figureOf('speed', '1 KiB round trip over TCP, p50'))
})

test('records are sealed with the AES instructions of the processor, in gigabytes a second', () => {
  const [row] = kept('micro', 'aes-256-gcm with the instructions of the processor')
  assert.equal(row?.unit, 'GB/s')
  assert.ok((row?.ratio ?? 0) > 3, 'as fast without them: something else seals')
})

test('an agent behind a web site carries 100 MB/s, and beginning like a browser costs it no time', () => {
  assert.ok(figureOf('htx', 'messages of 1 MiB') > 100)
  assert.ok(figureOf('htx', 'what that adds to TLS of Node.js') < 5)
})

test('a vault signs and stores far more than a thousand changes a second', () => {
  const rows = kept('vault', 'values written, 16 transactions of 100 in flight')
  const rate = rows[0]?.value ?? Number.NaN
  assert.ok(rate > 1000 && (rows.find(({ peer }) => peer === 'automerge')?.ratio ?? 0) > 1)
  isMetOrListed('50,000 values a second in a vault', rate > 50_000)
})

test('many messages together cost less than one by one, on several threads and with vectors', () => {
  const ratioOf = (bench: string, metric: string) => kept(bench, metric)[0]?.ratio ?? Number.NaN
  assert.ok(ratioOf('micro', '64 B messages by postMany of 64') > 1)
  assert.ok(ratioOf('speed', '8 sessions on one core and on two, 1 KiB messages in all') > 1.2)
  assert.ok(ratioOf('micro', 'chacha20-poly1305, 1 KiB sealed') < 0.6)
})

test('a request, a mixed mail, a merged conflict and a bundle take as long as they may', () => {
  assert.ok(figureOf('fabric', 'one request at a time, 99 of 100 answered within') < 10)
  assert.ok(figureOf('privacy', 'mail through three mixes') < 200)
  assert.ok(figureOf('vault', 'of that, merging alone, p99, 1,000,000 entries') < 1)
  assert.ok(figureOf('fabric', 'bundles of 1 KiB taken over') > 1000)
})

/** The rows of the mesh that have a goal, by the beginning of their metrics. */
function areGoalsMet(...beginnings: readonly string[]): void {
  const rows = rowsOf('mesh')
  for (const beginning of beginnings) {
    const judged = rows.filter(({ metric, goal }) => metric.startsWith(beginning) && goal)
    assert.ok(judged.length > 0 && judged.every(({ met }) => met), beginning)
  }
}

test('connections, messages, circuits and a thousand peers of a mesh are within their goals', () => {
  areGoalsMet('connection latency', 'round trip', 'throughput', 'memory per peer of 1,000')
  areGoalsMet('circuit build: a session through three', 'gossip delay of a message to 1,000')
})

test('a DHT is joined within seconds, and searched in a few hops', () => {
  areGoalsMet('lookup in a DHT of 100 nodes')
})

test('gossip to ten times as many members takes hardly longer', () => {
  const delayMs = (members: string) =>
    figureOf('mesh', `gossip delay of a message to ${members} members, p99`)
  assert.ok(delayMs('10,000') < 2 * delayMs('1,000'))
})
