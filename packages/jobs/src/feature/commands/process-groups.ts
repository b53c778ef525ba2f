// The commands of `myelin work`, each in a process group of its own. Ctrl-C does not reach them, and
// ending one ends all that it has started.

import { type ChildProcess, type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { accessSync, constants, statSync } from 'node:fs'
import { delimiter, resolve } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { CliError, printable } from '@myelin/command'

export type Environment = Readonly<Record<string, string | undefined>>

export interface Group {
  readonly child: ChildProcessWithoutNullStreams
  /** Sends TERM, and KILL after the grace. Resolves when nothing of the group runs. */
  end(): Promise<void>
}

const isWindows = process.platform === 'win32'
const lookMs = 20

/** Each line lists the groups. Its input ends with this process, also after a KILL, and it then ends them. */
const guardScript = `trap '' INT TERM HUP
groups=; while read -r line; do groups=$line; done
left=$1; signal=TERM
while [ -n "$groups" ]; do
  alive=; for group in $groups; do kill -s $signal -- "-$group" && alive="$alive $group"; done
  [ $signal = KILL ] && break
  groups=$alive; signal=0
  if [ $left -gt 0 ]; then sleep 1; left=$((left - 1)); else signal=KILL; fi
done`

export class ProcessGroups implements Disposable {
  readonly #graceMs: number
  readonly #groups = new Set<number>()
  readonly #guard: ChildProcess | undefined

  constructor(graceMs: number) {
    this.#graceMs = graceMs
    if (isWindows) return
    const words = ['-c', guardScript, 'myelin-work-guard', `${Math.ceil(graceMs / 1000)}`]
    this.#guard = spawn('/bin/sh', words, { detached: true, stdio: ['pipe', 'ignore', 'ignore'] })
    // A system without a shell has no guard.
    this.#guard.on('error', () => {}).stdin?.on('error', () => {})
    this.#guard.unref()
  }

  start([program = '', ...words]: readonly string[], environment: Environment): Group {
    const child = spawn(program, words, {
      env: environment,
      detached: !isWindows,
      windowsHide: true,
    })
    const { pid } = child
    if (pid === undefined) return { child, end: async () => {} }
    this.#groups.add(pid)
    this.#tellGuard()
    let ending: Promise<void> | undefined
    return { child, end: () => (ending ??= this.#end(child, pid)) }
  }

  [Symbol.dispose](): void {
    this.#guard?.stdin?.end()
  }

  async #end(child: ChildProcess, pid: number): Promise<void> {
    if (isWindows) {
      if (child.exitCode === null)
        spawn('taskkill', ['/pid', `${pid}`, '/t', '/f'], { stdio: 'ignore' }).on('error', () =>
          child.kill(),
        )
    } else {
      const endMs = performance.now() + this.#graceMs
      let isAlive = signalGroup(pid, 'SIGTERM')
      for (; isAlive && performance.now() < endMs; isAlive = signalGroup(pid, 0))
        await delay(lookMs)
      if (isAlive) signalGroup(pid, 'SIGKILL')
    }
    this.#groups.delete(pid)
    this.#tellGuard()
  }

  #tellGuard(): void {
    if (this.#guard?.stdin?.writable) this.#guard.stdin.write(`${[...this.#groups].join(' ')}\n`)
  }
}

/** Throws `CLI_INPUT` unless the system would find the program and run it. */
export function requireProgram(program: string, { PATH = '/usr/bin:/bin' }: Environment): void {
  const hasFolder = program.includes('/') || (isWindows && program.includes('\\'))
  const folders = hasFolder ? [''] : [...(isWindows ? [''] : []), ...PATH.split(delimiter)]
  const endings = isWindows ? ['', '.com', '.exe'] : ['']
  const paths = folders.flatMap((folder) =>
    endings.map((ending) => resolve(folder, program + ending)),
  )
  if (paths.some(isProgram)) return
  const mend = /\s/.test(program)
    ? `for a line of the shell, write: -- sh -c 'LINE'`
    : 'check its name, its mode and PATH'
  throw new CliError('CLI_INPUT', `there is no program "${printable(program)}" to run; ${mend}`)
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile()
  } catch {
    return false
  }
}

/** Returns false if the group has no process that this one may signal. */
function signalGroup(group: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(-group, signal)
  } catch {
    return false
  }
}
