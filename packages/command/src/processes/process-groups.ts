// The commands that Myelin runs for its user, each in a process group of its own. Ctrl-C does not reach them, and
// ending one ends all that it has started.

import { type ChildProcess, type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { accessSync, constants, statSync } from 'node:fs'
import { delimiter, resolve } from 'node:path'
import { CliError } from '../errors.ts'
import { printable } from '../terminal/output.ts'
import { ProcessGuard } from './process-guard.ts'
import { markDescriptor, markVariable, openMark, ProcessTree } from './process-tree.ts'

export type Environment = Readonly<Record<string, string | undefined>>

export interface Group {
  readonly child: ChildProcessWithoutNullStreams
  readonly graceMs: number
  /** Whether the command or a descendant is known to compute. */
  isBusy(): boolean
  /** Lets descendants outlast `end` if they have a session of their own and do not hold the output. False if one has detached only in part. */
  spareDaemons(): Promise<boolean>
  /** Sends TERM, and KILL after the grace. Resolves when neither the command nor a descendant runs. */
  end(): Promise<void>
}

const isWindows = process.platform === 'win32'

export class ProcessGroups implements Disposable {
  readonly #graceMs: number
  /** The mark of each running command, by its process id. */
  readonly #groups = new Map<number, string>()
  readonly #guard: ProcessGuard | undefined

  constructor(graceMs: number) {
    this.#graceMs = graceMs
    this.#guard = isWindows ? undefined : new ProcessGuard(graceMs)
  }

  start(
    [program = '', ...words]: readonly string[],
    environment: Environment,
    cwd?: string,
  ): Group {
    const [graceMs, mark] = [this.#graceMs, `myelin-work-${randomUUID()}`]
    using file = openMark(mark)
    const further = file ? [...Array<'ignore'>(markDescriptor - 3).fill('ignore'), file.fd] : []
    const child = spawn(program, words, {
      cwd,
      env: { ...environment, [markVariable]: mark },
      stdio: ['pipe', 'pipe', 'pipe', ...further],
      detached: !isWindows,
      windowsHide: true,
    }) as ChildProcessWithoutNullStreams
    const { pid } = child
    if (pid === undefined)
      return {
        child,
        graceMs,
        isBusy: () => false,
        spareDaemons: async () => true,
        end: async () => {},
      }
    const tree = isWindows ? undefined : new ProcessTree(pid, mark)
    this.#groups.set(pid, mark)
    this.#guard?.watch(this.#groups)
    const end = async (): Promise<void> => {
      if (tree === undefined) endTasks(child)
      else await tree.end(graceMs)
      this.#groups.delete(pid)
      this.#guard?.watch(this.#groups)
    }
    let ending: Promise<void> | undefined
    return {
      child,
      graceMs,
      isBusy: () => tree?.isBusy() === true,
      spareDaemons: async () =>
        tree === undefined ||
        (await tree.spareDaemons(() => child.stdout.readable || child.stderr.readable)),
      end: () => (ending ??= end()),
    }
  }

  [Symbol.dispose](): void {
    this.#guard?.[Symbol.dispose]()
  }
}

/** Windows finds the descendants only of a process that runs. */
function endTasks(child: ChildProcess): void {
  if (child.exitCode !== null) return
  const words = ['/pid', `${child.pid}`, '/t', '/f']
  spawn('taskkill', words, { stdio: 'ignore' }).on('error', () => child.kill())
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
  const hint = /\s/.test(program)
    ? `for a line of the shell, write: -- sh -c 'LINE'`
    : 'check its name, its mode and PATH'
  throw new CliError('CLI_INPUT', `there is no program "${printable(program)}" to run; ${hint}`)
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile()
  } catch {
    return false
  }
}
