// Runs external programs that check Myelin's results, such as openssl, softhsm2-util and tpm2.

import { spawn, spawnSync } from 'node:child_process'
import { homedir } from 'node:os'
import { delimiter, join } from 'node:path'
import { patientMs } from './eventually.ts'

/** The result of a program. */
export interface ToolRun {
  /** The exit code; null if a signal ended the program. */
  readonly code: number | null
  /** The standard output as text. */
  readonly stdout: string
  /** The standard output as bytes. */
  readonly bytes: Uint8Array
  /** The standard error output as text. */
  readonly stderr: string
}

/** Options of `runTool`. */
export interface ToolOptions {
  /** The working directory. */
  readonly cwd?: string
  /** The standard input of the program. */
  readonly input?: string | Uint8Array
  /** Further environment variables. */
  readonly environment?: Readonly<Record<string, string>>
  /** How long the program may run, in ms; by default one minute, stretched by `patientMs`. */
  readonly timeoutMs?: number
}

/**
 * The folder where `npm run install:servers` installs programs that the packages of the system
 * lack. The programs to call are in its subfolder `bin`.
 */
export function toolsFolder(): string {
  return join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'myelin', 'tools')
}

/**
 * Returns the value for the `skip` option of a test: false if the program exists, else the reason.
 * It also adds the programs of `toolsFolder` to the search path of this process, before those of
 * the system, whose versions are not pinned.
 */
export function skipWithoutTool(name: string): string | false {
  const folders = process.env.PATH?.split(delimiter) ?? []
  const ours = join(toolsFolder(), 'bin')
  if (!folders.includes(ours)) process.env.PATH = [ours, ...folders].join(delimiter)
  const { error } = spawnSync(name, ['version'], { stdio: 'ignore' })
  return error === undefined ? false : `${name} is not installed`
}

/** Runs a program to its end. */
export function runTool(
  name: string,
  words: readonly string[],
  { cwd, input = '', environment, timeoutMs = patientMs(60_000) }: ToolOptions = {},
): Promise<ToolRun> {
  const env = { ...process.env, ...environment }
  const child = spawn(name, words, { cwd, env, timeout: timeoutMs, killSignal: 'SIGKILL' })
  child.stdin.on('error', () => {}).end(input)
  const chunks: Uint8Array[] = []
  let stderr = ''
  child.stdout.on('data', (chunk: Uint8Array) => void chunks.push(chunk))
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text
  })
  return new Promise((resolve, reject) => {
    child.on('error', reject)
    child.on('close', (code) => {
      const bytes = Buffer.concat(chunks)
      resolve({ code, stdout: bytes.toString('utf8'), bytes, stderr })
    })
  })
}
