// A worker whose keeper is late or lies, on virtual time.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { emptyBytes, silentLogger } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { AgentKeys } from '@myelin/identity'
import { SeededRandom, VirtualClock } from '@myelin/testkit'
import type { Assignment, Lease, Report } from '../src/backend.ts'
import { jobError, lostLease } from '../src/errors.ts'
import type { JobsHost } from '../src/feature/host.ts'
import { PeerSource } from '../src/feature/peer-source.ts'
import { newJobId } from '../src/job-rules.ts'
import { retentionMs } from '../src/limits.ts'
import { beat, keeperNotices, workerCalls } from '../src/rpc/calls.ts'
import { RpcStream } from '../src/rpc/rpc-stream.ts'
import { joinedEnds } from './stream-ends.ts'

const keeper = AgentKeys.generate(systemRandom).agent
const leaseMs = 10_000
const report = { serial: 1, index: 0, parts: [], outcome: 'running' } as unknown as Report

function assignment(): Assignment {
  return {
    id: newJobId(0, systemRandom),
    submitter: keeper,
    input: emptyBytes,
    attempt: 1,
    fence: 1,
    timeLimitMs: undefined,
    trace: undefined,
    checkpoint: undefined,
    parts: 0,
    isOnlyAttempt: false,
    isolation: undefined,
  }
}

/** A keeper that answers only the first greeting, and no report. */
async function supplied(t: TestContext) {
  const clock = new VirtualClock()
  const [rpcs, leases, losses]: [RpcStream[], Lease[], string[]] = [[], [], []]
  const stream = async () => {
    const [near, far] = joinedEnds()
    const rpc = new RpcStream(far, clock, 'worker')
    rpc.serve(workerCalls.serve, () =>
      rpc === rpcs[0] ? { leaseMs, isDurable: true } : new Promise(() => {}),
    )
    rpc.serve(workerCalls.report, () => new Promise(() => {}))
    for (const notice of [beat, workerCalls.limit]) rpc.serve(notice as never, () => {})
    rpcs.push(rpc.start())
    return near
  }
  const host = {
    clock,
    random: new SeededRandom(1),
    logger: silentLogger,
    fabric: { transferredBytes: () => 0, sessionsWith: () => [], isConnected: () => true, stream },
    judge: { gateOf: () => ({ hears: () => 'allowed' }) },
  } as unknown as JobsHost
  const take = (_: unknown, lease: Lease) => {
    leases.push(lease)
    return {
      hasResult: false,
      expire: () => void losses.push('expired'),
      lose: ({ code }: { code: string }) => void losses.push(code),
    }
  }
  const consumer = { queue: 'work', concurrency: 1, number: 0, take, hasMore: () => {} }
  const source = new PeerSource({ host, keeper, consumer, search: undefined })
  t.after(() => source.close())
  await clock.advance(0)
  return { clock, rpcs, leases, losses, first: rpcs[0] as RpcStream }
}

async function reconnecting(t: TestContext) {
  const cast = await supplied(t)
  cast.first.tell(keeperNotices.give, assignment())
  cast.first.close(jobError('JOB_UNREACHABLE', 'a restart'))
  await cast.clock.advance(1000)
  return { ...cast, second: cast.rpcs[1] as RpcStream }
}

test('a worker that gives an attempt up during its greeting does not leave the job held', async (t) => {
  const { clock, rpcs, losses } = await reconnecting(t)
  await clock.advance(leaseMs + retentionMs.unfinished - 1001)
  const greeting = rpcs.at(-1) as RpcStream
  assert.deepEqual([losses, greeting.isEnded], [['expired'], false])
  await clock.advance(1)
  assert.deepEqual([losses, greeting.isEnded], [['expired', 'JOB_LOST'], true])
})

test('a report waits until the keeper has accepted the greeting', async (t) => {
  const { clock, second, leases } = await reconnecting(t)
  second.serve(workerCalls.report, () => Promise.reject(jobError('JOB_LOST', 'no jobs here')))
  const refused = assert.rejects((leases[0] as Lease).report(report), { code: 'JOB_UNREACHABLE' })
  await clock.advance(0)
  await refused
})

test('a keeper that takes jobs back and answers no report loses its line', async (t) => {
  const { clock, first, leases } = await supplied(t)
  for (let round = 0; round < 100 && !first.isEnded; round += 1) {
    const given = assignment()
    first.tell(keeperNotices.give, given)
    await clock.advance(0)
    leases[round]?.report(report).catch(() => {})
    first.tell(keeperNotices.revoke, { ...given, fault: lostLease(given.id) })
  }
  assert.equal(first.isEnded, true)
})
