// One run of a program at an installation, in a folder and a home of its own.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, mkdtempDisposableSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, extname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { Installation } from './installations.ts'

export interface Run {
  /** Its standard output, and its exit code. */
  readonly effects: string
  readonly stderr: string
  /** Whether it has exited with 0. A program prints the errors that it expects. */
  readonly hasEnded: boolean
}

export const programsFolder: string = join(import.meta.dirname, 'programs')
const runMsMax = 120_000

/** The program gets `options` as JSON in the variable OPTIONS. */
export async function runProgram(
  program: string,
  { folder }: Installation,
  options: object = {},
): Promise<Run> {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'effects-'))
  const cwd = scratch.path
  for (const name of [program, `kit${extname(program)}`])
    copyFileSync(join(programsFolder, name), join(cwd, name))
  symlinkSync(join(folder, 'node_modules'), join(cwd, 'node_modules'))
  const commands = join(folder, 'node_modules/.bin')
  const env = {
    PATH: [commands, dirname(process.execPath), process.env.PATH].join(delimiter),
    HOME: cwd,
    XDG_CACHE_HOME: join(folder, 'cache'),
    NODE_COMPILE_CACHE: join(folder, 'cache/node'),
    MYELIN_COMMAND: join(commands, 'myelin'),
    PYTHONPATH: join(folder, 'python'),
    OPTIONS: JSON.stringify(options),
  }
  const interpreter = program.endsWith('.py') ? 'python3' : process.execPath
  const child = spawn(interpreter, [program], {
    cwd,
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
  })
  const endAll = (): void => {
    try {
      process.kill(-Number(child.pid), 'SIGKILL')
    } catch {
      // The program has left no process behind.
    }
  }
  const timer = setTimeout(endAll, runMsMax)
  const ending = once(child, 'exit').finally(endAll)
  const [stdout, stderr, [code]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    ending,
  ])
  clearTimeout(timer)
  return { effects: `${stdout}exit ${code}`, stderr, hasEnded: code === 0 }
}
