// Asks the agent of a home how it is, for `status` and `doctor`. For one that does not run, or that
// is too old to have a health report, its files are read instead.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describeError, MyelinError, shellWord } from '@myelin/base'
import type { Control, ControlStatus } from '@myelin/node'
import { type AgentSettings, upCommand } from '../agent/agent-home.ts'
import type { Finding } from './finding.ts'

/** A running daemon answers at once, or after the 2 s that a feature has for its report. */
const answerMs = 5000

export interface AgentReport {
  readonly presence: 'running' | 'stopped' | 'silent'
  /** Says the same in words. */
  readonly finding: Finding
  readonly status: ControlStatus | undefined
  /** The health report. */
  readonly lines: readonly Finding[]
}

export async function askAgent(settings: AgentSettings): Promise<AgentReport> {
  const { home, configuration } = settings
  const about = 'agent'
  const socket = join(home, 'door.sock')
  const { connectControl, restingHealth } = await import('@myelin/node')
  // The next start of such an agent is in its mesh again.
  const mesh = { ...configuration.mesh, ...(settings.meshStart && { isOn: true }) }
  const resting = () =>
    restingHealth(home, { ...configuration, mesh }, { passphrase: settings.passphrase })
  const withoutOutbox = async () => (await resting()).filter(({ check }) => check !== 'outbox')
  try {
    await using control = await connectControl(home)
    const status = await control.call('status', {}, { signal: AbortSignal.timeout(answerMs) })
    const peers = status.peers === 1 ? '1 peer' : `${status.peers} peers`
    const says = `${status.name} is running (process ${status.pid}), connected to ${peers}`
    const lines = (await healthOf(control)) ?? (await withoutOutbox())
    return { presence: 'running', finding: { about, state: 'ok', says }, status, lines }
  } catch (error) {
    if (!(error instanceof MyelinError && error.code === 'NODE_DAEMON_ABSENT')) {
      const says = `a program listens at its socket but does not answer (${describeError(error)})`
      const mend = `find the program with: fuser -v ${shellWord(socket)}`
      const finding = { about, state: 'fault', says, mend } as const
      return { presence: 'silent', finding, status: undefined, lines: await withoutOutbox() }
    }
  }
  const isStale = existsSync(socket)
  const says = isStale
    ? 'not running; it was killed and left its socket, which the next start replaces'
    : 'not running'
  const mend = upCommand(settings)
  const finding = { about, state: isStale ? 'warning' : 'ok', says, mend } as const
  const lines = (await resting()).map((line) =>
    line.mend?.endsWith('myelin up')
      ? { ...line, mend: line.mend.replace('myelin up', () => mend) }
      : line,
  )
  return { presence: 'stopped', finding, status: undefined, lines }
}

/** Undefined for an agent that does not know the method. */
async function healthOf(control: Control): Promise<readonly Finding[] | undefined> {
  try {
    return (await control.call('health', {}, { signal: AbortSignal.timeout(answerMs) })).lines
  } catch (error) {
    if (isUnknownMethod(error)) return undefined
    throw error
  }
}

/** For a call without parameters, which cannot be wrong in another way. */
export function isUnknownMethod(error: unknown): boolean {
  return error instanceof MyelinError && error.code === 'NODE_CONTROL' && error.kind === 'usage'
}
