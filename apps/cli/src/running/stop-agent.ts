// Stops the agent of a home and waits for its end. It is asked through its socket, and gets no signal.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { MyelinError } from '@myelin/base'
import { ProgressDeadline } from '@myelin/base/progress'
import { isProcessRunning } from '@myelin/base/system'
import { CliError } from '@myelin/command'
import type { Control } from '@myelin/node'
import { isUnknownMethod } from '../doctor/agent-report.ts'
import { holderSearch, holdsHome } from './agent-process.ts'

const answerMs = 10_000
const lookMs = 50
/** The default of `shutdown.drainMs`, for an agent that ends before it answers. */
const usualDrainMs = 10_000
/** Time to close the stores after the open work has ended. */
const closingMs = 20_000

export interface Stopped {
  readonly home: string
  readonly wasRunning: boolean
  readonly name?: string
  readonly pid?: number
}

/** Throws `CLI_RUNNING` if the agent is still there. */
export async function stopAgent(home: string, signal: AbortSignal): Promise<Stopped> {
  const reached = await reach(home, signal)
  if (typeof reached === 'boolean') return { home, wasRunning: reached }
  await using control = reached
  const search = `find its process with: ${holderSearch(home)}`
  const patience = AbortSignal.any([signal, AbortSignal.timeout(answerMs)])
  const { name, pid } = await control
    .call('status', {}, { signal: patience })
    .catch((cause: unknown) => {
      signal.throwIfAborted()
      throw new CliError('CLI_RUNNING', `the agent in ${home} does not answer; ${search}`, {
        cause,
      })
    })
  const isProved = await holdsHome(pid, home)
  const drainMs = await askToStop(control, patience)
  if (drainMs === undefined) {
    const hint = isProved
      ? `stop it with: kill ${pid}`
      : `stop it where it was started, or ${search}`
    throw new CliError('CLI_RUNNING', `the agent in ${home} still runs Myelin 0.1.0; ${hint}`)
  }
  const waitMs = drainMs + closingMs
  const deadline = new ProgressDeadline(waitMs, performance.now())
  using _watch = watchSending(control, deadline)
  while (isProved ? isProcessRunning(pid) : control.isOpen) {
    if (performance.now() > deadline.dueMs) {
      const mend = isProved ? `end it at once with: kill -KILL ${pid}` : search
      const problem = `the agent in ${home} is still running after ${Math.round(waitMs / 1000)} s`
      throw new CliError('CLI_RUNNING', `${problem}; ${mend}`)
    }
    await sleep(lookMs)
    signal.throwIfAborted()
  }
  return { home, wasRunning: true, name, pid }
}

/** The agent of `myelin door` has no socket while it starts or ends. Without an agent, this says whether one has just ended. */
async function reach(home: string, signal: AbortSignal): Promise<Control | boolean> {
  const { connectControl } = await import('@myelin/daemon/control')
  const endMs = performance.now() + usualDrainMs + closingMs
  for (let hasWaited = false; ; hasWaited = true) {
    const control = await connectControl(home).catch((error: unknown) => {
      if (!(error instanceof MyelinError) || error.code !== 'NODE_DAEMON_ABSENT') throw error
    })
    if (control !== undefined) return control
    if (!existsSync(join(home, 'door.lock'))) return false
    if (!(await import('@myelin/node')).hasPrivateAgent(home)) return hasWaited
    if (performance.now() > endMs) {
      const search = `find its process with: ${holderSearch(home)}`
      throw new CliError('CLI_RUNNING', `the agent in ${home} is still ending; ${search}`)
    }
    await sleep(lookMs, undefined, { signal })
  }
}

/** An agent that still sends its last messages gets more time. */
function watchSending(control: Control, deadline: ProgressDeadline): Disposable {
  let lastBytes: number | undefined
  const sample = async (): Promise<void> => {
    const { bytesSent } = (await control.call('status', {})).traffic
    deadline.advance(bytesSent - (lastBytes ?? bytesSent), performance.now())
    lastBytes = bytesSent
  }
  return setInterval(() => sample().catch(() => {}), deadline.sampleMs)
}

/** Returns the time that it has for open work, or undefined if it does not know the method. */
async function askToStop(control: Control, signal: AbortSignal): Promise<number | undefined> {
  try {
    return (await control.call('down', {}, { signal })).drainMs
  } catch (error) {
    if (isUnknownMethod(error)) return undefined
    if (!control.isOpen) return usualDrainMs
    throw error
  }
}
