// One process of a swarm. It runs this same program, and its output is read line by line.

import { type ChildProcess, type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { ownProgram, printable } from '@myelin/command'
import { type ProcessLine, parseProcessLine } from './events.ts'

export interface ChildExit {
  readonly code: number | null
  readonly signal: string | null
  readonly stderr: string
  /** The error with which it has ended, if it ran with `--json`. */
  readonly error?: { readonly code: string; readonly message: string } | undefined
}

export interface ChildOptions {
  /** The words after `myelin`. */
  readonly words: readonly string[]
  /** Written to its standard input, which is then closed. */
  readonly input?: string
  readonly onLine: (line: ProcessLine) => void
  readonly onExit: (exit: ChildExit) => void
}

/** The end of a child's standard error is kept, to say why it died. */
const stderrKeptMax = 4096
const documentKeptMax = 65_536

export class Child {
  readonly pid: number
  readonly exited: Promise<void>
  readonly #process: ChildProcess

  constructor({ words, input, onLine, onExit }: ChildOptions) {
    const own = ownProgram()
    const child = spawn(own.program, [...own.words, ...words], {
      // A child can tell by the channel that this process was killed.
      stdio: ['pipe', 'pipe', 'pipe', 'ipc'],
      // It meets only this process and its children, so the folder's requirements do not concern it.
      env: { ...process.env, _MYELIN_OWN_CHILD: '1' },
      windowsHide: true,
    }) as ChildProcessWithoutNullStreams
    this.#process = child
    this.pid = child.pid ?? 0
    let stderr = ''
    // A command prints its error last, as a JSON document of several lines.
    let document = ''
    createInterface({ input: child.stdout }).on('line', (text) => {
      const line = parseProcessLine(text)
      if (line !== undefined) onLine(line)
      else document = text === '{' ? text : (document + text).slice(0, documentKeptMax)
    })
    child.stderr.on('data', (chunk: Buffer) => {
      stderr = (stderr + chunk.toString('utf8')).slice(-stderrKeptMax)
    })
    // The child may be gone before it has read its input. Its exit reports that.
    child.stdin.on('error', () => {})
    child.stdin.end(input ?? '')
    this.exited = new Promise((resolve) => {
      child.on('error', (error) => {
        onExit({ code: null, signal: null, stderr: error.message })
        resolve()
      })
      child.on('close', (code, signal) => {
        const { error } = Object(parseProcessLine(document))
        onExit({ code, signal, stderr: stderr.trim(), error })
        resolve()
      })
    })
  }

  kill(signal: 'SIGKILL' | 'SIGTERM'): void {
    this.#process.kill(signal)
  }

  /** Asks the process to end, and kills it after `graceMs`. */
  async stop(graceMs: number): Promise<void> {
    this.kill('SIGTERM')
    const timer = setTimeout(() => this.kill('SIGKILL'), graceMs)
    await this.exited
    clearTimeout(timer)
  }
}

/** The last line that a process printed before it ended. */
export function reasonOf(stderr: string): string {
  const last = stderr.split('\n').at(-1) ?? ''
  const mend = /SESSION_(?:CERTIFICATE|POST_QUANTUM_KEY)|FABRIC_FORBIDDEN/.test(last)
    ? '; it is a new agent, which lacks what the settings require, so start without --data (or with --here 0), and run "myelin learn join --home" with an agent that has it'
    : ''
  return last === '' ? '' : ` (${printable(last)})${mend}`
}
