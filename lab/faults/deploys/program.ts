// A process that can be stopped, killed and started again, with its output in a file.

import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync } from 'node:fs'
import { eventually } from '@myelin/testkit'

export interface ProgramOptions {
  readonly name: string
  readonly words: readonly string[]
  readonly cwd: string
  readonly env: Readonly<Record<string, string>>
  readonly log: string
}

export class Program {
  readonly #options: ProgramOptions
  #child: ChildProcess | undefined
  #output = ''
  #isClosed = false

  constructor(options: ProgramOptions) {
    this.#options = options
  }

  get isRunning(): boolean {
    return this.#child !== undefined && (this.#child.exitCode ?? this.#child.signalCode) === null
  }

  get name(): string {
    return this.#options.name
  }

  start(): this {
    assert.ok(!this.#isClosed, `${this.name} starts after the end of the run`)
    const { words, cwd, env, log } = this.#options
    const [program = '', ...rest] = words
    // In a group of its own, a kill also reaches the processes that it has started.
    const child = spawn(program, rest, { cwd, env, detached: true, stdio: 'pipe' })
    this.#output = ''
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text: Buffer) => {
        this.#output += text
        appendFileSync(log, text)
      })
    this.#child = child
    return this
  }

  async printed(pattern: RegExp): Promise<void> {
    const what = `${this.name} to print ${pattern}`
    await eventually(() => pattern.test(this.#output), { what, withinMs: 60_000 })
  }

  /** Sends SIGTERM, as a service manager does. The program has to end by itself, without an error. */
  async stop(): Promise<void> {
    assert.ok(this.isRunning, `${this.name} has ended before it was stopped`)
    this.#child?.kill('SIGTERM')
    await eventually(() => !this.isRunning, { what: `${this.name} to stop`, withinMs: 45_000 })
    assert.equal(this.#child?.exitCode, 0, `the exit code of ${this.name}`)
  }

  async kill(): Promise<void> {
    if (!this.isRunning || this.#child?.pid === undefined) return
    process.kill(-this.#child.pid, 'SIGKILL')
    await once(this.#child, 'exit')
  }

  /** Kills it, and refuses another start. */
  async close(): Promise<void> {
    this.#isClosed = true
    await this.kill()
  }
}
