// The agent that carries the assistants of this machine. It runs in the background, in a home of its
// own, and is started when it is first needed. An agent that was named with --home is used instead.
// This module loads nothing heavy, because every coding agent keeps a process that has loaded it.

import { spawn } from 'node:child_process'
import { closeSync, mkdirSync, openSync, rmSync, statSync } from 'node:fs'
import { createConnection } from 'node:net'
import { hostname } from 'node:os'
import { join } from 'node:path'
import type { MethodTypes } from '@myelin/command'
import { CliError, ownProgram } from '@myelin/command'
import type { AgentConnection, AgentHost } from './command-host.ts'
import { hostHome } from './host-home.ts'

export interface HostRequest {
  /** The home of an agent that runs already. */
  readonly home: string | undefined
  readonly environment: Readonly<Record<string, string | undefined>>
}

const startMs = 20_000
const lookMs = 50
const logName = 'agent.log'

/** Connects to the agent, and starts it first if necessary. */
export async function connectHost<Methods extends MethodTypes<Methods>>(
  host: AgentHost,
  request: HostRequest,
): Promise<AgentConnection<Methods>> {
  return await host.connectAgent<Methods>(await reachHost(host, request))
}

/** Returns the home of the agent when it answers. */
export async function reachHost(
  host: AgentHost,
  { home, environment }: HostRequest,
): Promise<string> {
  const named = home ?? environment.MYELIN_HOME
  if (named !== undefined && named !== '') return named
  const path = hostHome(host)
  const words = ['--mesh', '--home', path, '--name', machineName()]
  await reach(host, path, () => startAgent(path, words, environment))
  return path
}

/**
 * Resolves when the agent that commands mean in a folder without one answers, with true if it had to
 * be started. `path` is its home in the data folder.
 */
export function reachUserAgent(
  host: AgentHost,
  path: string,
  environment: HostRequest['environment'],
): Promise<boolean> {
  return reach(host, path, () => startAgent(path, [], environment))
}

async function reach(host: AgentHost, path: string, start: () => void): Promise<boolean> {
  const endMs = Date.now() + startMs
  let hasLock = false
  try {
    while (Date.now() < endMs) {
      if (await answers(host.homeSocket(path))) return hasLock
      if (!hasLock) {
        hasLock = lockStart(path)
        // It may have been started in between.
        if (hasLock && !(await answers(host.homeSocket(path)))) start()
      }
      await new Promise((resolve) => setTimeout(resolve, lookMs))
    }
  } finally {
    if (hasLock) rmSync(join(path, 'starting'), { force: true })
  }
  const mend = `see ${join(path, logName)}, or start it yourself with: myelin up --mesh --home ${path}`
  throw new CliError('CLI_HOME', `the agent of this machine did not start; ${mend}`)
}

async function answers(socket: string): Promise<boolean> {
  const probe = createConnection(socket)
  const { promise, resolve } = Promise.withResolvers<boolean>()
  probe.once('connect', () => resolve(true)).once('error', () => resolve(false))
  return await promise.finally(() => probe.destroy())
}

/** Of several programs that need the agent at once, one starts it. A lock of a dead program expires. */
function lockStart(path: string): boolean {
  mkdirSync(path, { recursive: true, mode: 0o700 })
  const lock = join(path, 'starting')
  const ageMs = Date.now() - (statSync(lock, { throwIfNoEntry: false })?.mtimeMs ?? Date.now())
  if (ageMs > startMs) rmSync(lock, { force: true })
  try {
    closeSync(openSync(lock, 'wx', 0o600))
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false
    throw error
  }
}

/** The agent outlives the program that needed it first, and gets none of its streams. */
function startAgent(
  path: string,
  options: readonly string[],
  environment: HostRequest['environment'],
): void {
  const log = openSync(join(path, logName), 'a', 0o600)
  const own = ownProgram()
  const words = ['up', ...options]
  // A log file is rotated, unlike the output.
  if (!environment.MYELIN_LOG__FILE) words.push('--set', `log.file=${join(path, logName)}`)
  const child = spawn(own.program, [...own.words, ...words], {
    detached: true,
    stdio: ['ignore', log, log],
    cwd: path,
    // With the mark of a job's command, the agent would be ended with that job.
    env: { ...environment, MYELIN_HOME: undefined, _MYELIN_COMMAND: undefined },
  })
  child.unref()
  closeSync(log)
}

/** The host name without its domain, as far as it can be the name of an agent. */
function machineName(): string {
  const name =
    hostname()
      .split('.')[0]
      ?.replace(/[^A-Za-z0-9-]+/g, '-') ?? ''
  return name.replace(/^-+|-+$/g, '').slice(0, 40) || 'machine'
}
