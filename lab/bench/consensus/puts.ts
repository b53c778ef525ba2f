// What both stores of the bench "consensus" are asked to do, and what is measured of it.

import { existsSync, readFileSync } from 'node:fs'

export interface Store extends AsyncDisposable {
  /** Lets a client in a process of its own store values at the leader, so many at a time. */
  put(outstanding: number, count: number): Promise<Puts>
}

export interface Puts {
  readonly perSecond: number
  /** Processor time of the members and the client together. */
  readonly processorMs: number
}

export const valueBytes = 64
export const keyCount = 100

/** Only Linux tells the processor time of another process. */
export const hasProcessorTime: boolean = existsSync('/proc/self/stat')

/** The unit of times in /proc, on all architectures that Node.js runs on. */
const tickMs = 10
/** The places of utime and cutime after the name of the program (proc_pid_stat(5)). */
const places = { own: 11, children: 13 } as const

/** Both clients have a connection for every 32 calls in flight. */
export function connectionsFor(outstanding: number): number {
  return Math.ceil(outstanding / 32)
}

/** The time that processes have used so far, in all their threads, or their ended children. */
export function processorMsOf(
  pids: readonly (number | undefined)[],
  whose: keyof typeof places = 'own',
): number {
  if (!hasProcessorTime) return Number.NaN
  let ticks = 0
  for (const pid of pids) {
    const text = readFileSync(`/proc/${pid}/stat`, 'latin1')
    const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
    ticks += Number(fields[places[whose]]) + Number(fields[places[whose] + 1])
  }
  return ticks * tickMs
}
