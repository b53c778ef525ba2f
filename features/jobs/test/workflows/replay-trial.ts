// Runs a handler of any shape while its workers are replaced, and checks its replays.

import assert from 'node:assert/strict'
import { setTimeout } from 'node:timers/promises'
import type { CommonAgent, RunningJob } from '@myelin/node'
import * as fc from 'fast-check'
import { keptCallsMin } from '../../src/limits.ts'
import { range } from './cases.ts'
import { type Program, programs, runProgram } from './programs.ts'

export const trials = fc.record({
  program: programs,
  restarts: fc.uniqueArray(fc.nat(40), { maxLength: 4 }),
  isKept: fc.boolean(),
  workers: fc.integer({ min: 1, max: 2 }),
})

type Jobs = CommonAgent['jobs']

let queues = 0

/** The workers start at these agents in turn. */
export async function runTrial(
  agents: readonly [Jobs, ...Jobs[]],
  trial: { program: Program; restarts: number[]; isKept: boolean; workers: number },
): Promise<void> {
  const [jobs] = agents
  let started = 0
  const queue = `q${++queues}`
  const calls = new Map<string, number>()
  const [asked, stored] = [new Set<string>(), new Set<string>()]
  const faults: string[] = []
  const sending: Promise<unknown>[] = []
  /** What each run that has reached the end has got. */
  const traces: Map<string, string>[] = []
  let ticks = 0
  const tick = () => {
    if (!trial.restarts.includes(ticks++)) return
    sending.push(...workers.map((worker) => worker.close({ drainMs: 0 })))
    workers = start()
  }
  const handler = async (job: RunningJob) => {
    const trace = new Map<string, string>()
    await Promise.all(
      range(trial.isKept ? keptCallsMin : 0).map((at) => job.step(`${at}`, () => 0)),
    )
    await runProgram(job, trial.program, {
      tick,
      called: (name) => {
        if (stored.has(name)) faults.push(`"${name}" runs again`)
        tick()
        return calls.set(name, 1 + (calls.get(name) ?? 0)).get(name) as number
      },
      got: (name, outcome) => {
        if (!outcome.startsWith('JOB_')) stored.add(name)
        trace.set(name, outcome)
        tick()
      },
      asked: (name, delayMs) => {
        const send = async () => await (await jobs.get(job.id)).send(name)
        if (!asked.has(name))
          sending.push(
            setTimeout(delayMs)
              .then(send)
              .catch(() => {}),
          )
        asked.add(name)
      },
    })
    // The next run has only the journal.
    if (traces.push(trace) === 1) throw new Error('once more')
  }
  const start = () =>
    range(trial.workers).map(() => (agents[started++ % agents.length] as Jobs).work(queue, handler))
  let workers = start()
  const job = await jobs.submit(queue, 0, { backoffMs: 1 })
  try {
    await job.result({ timeoutMs: 60_000 })
  } finally {
    await Promise.all([...sending, ...workers.map((worker) => worker.close({ drainMs: 0 }))])
  }
  const [first, ...replays] = traces as [Map<string, string>]
  const history = (await job.history()).filter(
    ({ kind, name }) => kind !== 'message' && !/^\d/.test(name),
  )
  assert.deepEqual(faults, [])
  for (const replay of replays) assert.deepEqual([...replay], [...first])
  assert.deepEqual(history.map(({ name }) => name).sort(), [...first.keys()].sort())
}
