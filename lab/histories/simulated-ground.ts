// A simulated network and clock for agents with real homes. Files and the thread pool work in real time, so the
// simulated time stands still while they are busy: how slow the machine is changes nothing in a history.

import { createHook } from 'node:async_hooks'
import { setImmediate } from 'node:timers/promises'
import { Simulation } from '@myelin/testkit'
import type { Ground } from './ground.ts'

const poolJob = /^FSREQ|^FILEHANDLECLOSEREQ$|REQUEST$/

export function simulatedGround(seed: string, names: readonly string[]): Ground {
  const simulation = new Simulation({ seed })
  const hosts = new Map(names.map((name) => [name, simulation.host(name)]))
  // With equal clocks, the later of two writes to a vault wins.
  for (const host of hosts.values()) host.skew(simulation.wallMs - host.clock.wallMs())
  const wallMs = () => Math.floor(simulation.wallMs)
  const delays = simulation.random('delays')
  for (const from of names)
    for (const to of names) simulation.network.setLink(from, to, { delayMs: 1 + delays.fraction() })
  const pool = watchThreadPool()
  const isBusy = () => pool.isBusy() || process.getActiveResourcesInfo().includes('Immediate')
  let isRunning = true
  const running = (async () => {
    while (isRunning) {
      await simulation.until(() => !isRunning || isBusy(), Number.POSITIVE_INFINITY)
      do await pool.idle().then(() => setImmediate())
      while (isRunning && isBusy())
    }
  })()
  return {
    isReal: false,
    clock: simulation.host('driver').clock,
    optionsOf: (name) => {
      const { clock, random, transports } = simulation.host(name).ports
      return { clock: { ...clock, wallMs }, random, transports, listen: [`/memory/${name}.1`] }
    },
    cut: (name) => {
      for (const other of names) if (other !== name) simulation.network.partition(name, other)
    },
    heal: () => simulation.network.healAll(),
    [Symbol.asyncDispose]: async () => {
      isRunning = false
      await running
      pool.stop()
    },
  }
}

function watchThreadPool(): { isBusy(): boolean; idle(): Promise<void>; stop(): void } {
  const jobs = new Map<number, { readonly type: string; readonly job: { ondone?: unknown } }>()
  let wake = () => {}
  const hook = createHook({
    trackPromises: false,
    init: (id, type, _trigger, job) => {
      if (poolJob.test(type)) jobs.set(id, { type, job })
    },
    after: (id) => void (jobs.delete(id) && wake()),
  }).enable()
  const isBusy = () => {
    // A cryptographic job without a callback has run on this thread.
    for (const [id, { type, job }] of jobs)
      if (type.endsWith('REQUEST') && job.ondone === undefined) jobs.delete(id)
    return jobs.size > 0
  }
  return {
    isBusy,
    idle: async () => {
      while (isBusy()) await new Promise<void>((resolve) => (wake = resolve))
    },
    stop: () => void hook.disable(),
  }
}
