// Reaches the door of a running agent. Unless that is plain, the `myelin` command says which agent a folder means, so
// that programs and commands follow one rule.

import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { sleep } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { plainHome } from '@myelin/config/plain-home'
import { NodeError } from '@myelin/feature'
import { dialSocket } from '@myelin/transport'
import { doorPath, doorSocket } from '../protocol/door-address.ts'
import type { AttachOptions } from './attached-agent.ts'
import { DoorLink } from './door-link.ts'

export const searchPauseMs = 100
/** One command waits no longer, so that it does not outlive a program that is killed by much. */
const commandWaitMsMax = 30_000

export interface Greeted {
  readonly path: string
  readonly link: DoorLink
  readonly greeting: {
    readonly agent: string
    readonly name: string
    readonly addresses: string[]
    readonly extensions?: string[]
    readonly program?: string
  }
}

/** Throws `NODE_DAEMON_ABSENT` after `waitMs`. */
export async function searchDoor(options: AttachOptions): Promise<Greeted> {
  const { home, socket, waitMs = 0, signal } = options
  const endMs = clock.monotonicMs() + waitMs
  const known =
    socket === undefined ? (home ?? (await plainHome(undefined, process.env))) : undefined
  const named = socket === undefined ? known && doorPath(known) : resolve(socket)
  for (;;) {
    signal?.throwIfAborted()
    const leftMs = Math.max(0, Math.ceil(endMs - clock.monotonicMs()))
    const found =
      (named && (await greetAt(named, signal))) ||
      (socket === undefined && (await askCommand(options, Math.min(leftMs, commandWaitMsMax))))
    if (typeof found === 'object') return found
    const hint = 'start it with "myelin up", and the socket with "myelin door --socket"'
    if (leftMs === 0) throw absent(found || `no agent listens at ${named}; ${hint}`)
    await sleep(clock, searchPauseMs, signal)
  }
}

/** Undefined if no agent answers there. Throws if it is too old. */
export async function greetAt(
  path: string,
  signal?: AbortSignal,
  program?: string,
): Promise<Greeted | undefined> {
  let link: DoorLink | undefined
  try {
    link = new DoorLink(await dialSocket(doorSocket(path)))
    const greeting: Greeted['greeting'] = JSON.parse(
      `${(await link.greet(signal, { program })).payload}`,
    )
    if (greeting.extensions?.includes('read')) {
      await link.greet(signal, { isExact: true })
      return { path, link, greeting }
    }
  } catch {
    link?.close()
    return undefined
  }
  link.close()
  const message = 'the agent runs a release of Myelin before 0.4.0; upgrade it, and start it again'
  throw new NodeError('NODE_DOOR', message, { kind: 'usage' })
}

export function absent(message: string): NodeError {
  return new NodeError('NODE_DAEMON_ABSENT', message, { kind: 'recoverable' })
}

/** Resolves with the reason if no agent is running. */
async function askCommand(
  { home, signal }: AttachOptions,
  waitMs: number,
): Promise<Greeted | string> {
  const [program = '', ...words] = await command()
  words.push('door', '--find', '--json')
  if (home !== undefined) words.push(`--home=${home}`)
  if (waitMs > 0) words.push(`--wait-ms=${waitMs}`)
  // These options are meant for the program, such as a debugger's port or a loader.
  const env = { ...process.env, NODE_OPTIONS: undefined }
  let socket: string
  try {
    const { stdout } = await promisify(execFile)(program, words, { env, signal, windowsHide: true })
    socket = JSON.parse(stdout).socket
  } catch (cause) {
    signal?.throwIfAborted()
    const { stdout, stderr, message } = cause as Error & { stdout?: string; stderr?: string }
    const error = stdout?.startsWith('{') ? JSON.parse(stdout).error : undefined
    if (error?.code === 'CLI_HOME' || error?.code === 'NODE_DAEMON_ABSENT') return error.message
    const hint = 'put myelin on the PATH, or name it in MYELIN_COMMAND'
    const reason = error?.message ?? `${stderr?.trim() || message}; ${hint}`
    throw new NodeError('NODE_CONFIGURATION', `"myelin door --find" has failed: ${reason}`, {
      cause,
      kind: 'usage',
    })
  }
  return (await greetAt(socket, signal)) ?? `the agent at ${socket} does not answer; restart it`
}

/** In the package, the command lies beside this file. In a program's own bundle, a `main.mjs` is not ours. */
async function command(): Promise<string[]> {
  const given = process.env.MYELIN_COMMAND?.match(/"[^"]*"|'[^']*'|\S+/g)
  if (given) return given.map((word) => word.replace(/^(["'])(.*)\1$/, '$2'))
  const folder = import.meta.dirname ?? ''
  const isPackaged = existsSync(join(folder, 'node-version.mjs'))
  const { scriptProgram } = await import('@myelin/command')
  const own = isPackaged ? scriptProgram(join(folder, 'main.mjs')) : undefined
  return own === undefined ? ['myelin'] : [own.program, ...own.words]
}
