// A program in another language that does what it is told, line by line. README.md has the commands.

import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'

/** Longer than a driver may wait for anything. */
const answerMsMax = 25_000

export class Driver implements AsyncDisposable {
  /** What the program has written to its standard error. */
  errors = ''
  readonly #process: ChildProcess
  #answer: (line: string) => void = () => {}

  constructor([program = '', ...words]: readonly string[], environment: NodeJS.ProcessEnv) {
    this.#process = spawn(program, words, {
      env: { ...process.env, ...environment },
      stdio: ['pipe', 'pipe', 'pipe'],
    })
    this.#process.stderr?.on('data', (chunk: Buffer) => {
      this.errors += chunk
      process.stderr.write(chunk)
    })
    const lines = createInterface({ input: this.#process.stdout as NodeJS.ReadableStream })
    lines.on('line', (line) => this.#answer(line))
    lines.on('close', () => this.#answer('the driver has ended'))
    // A driver that has died does not answer, which says enough.
    this.#process.stdin?.on('error', () => {})
  }

  /** Resolves with the result: `ok`, `ok` with a text, or `error` with a code. */
  async run(command: string): Promise<string> {
    const { promise, resolve } = Promise.withResolvers<string>()
    this.#answer = resolve
    const late = setTimeout(() => resolve('the driver does not answer'), answerMsMax)
    this.#process.stdin?.write(`${command}\n`)
    const line = await promise
    clearTimeout(late)
    return line
  }

  /** Ends the process at once, as a crash does. */
  kill(): void {
    this.#process.kill('SIGKILL')
  }

  /** Rejects if the process fails, as it does when a sanitizer has found something. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#process.exitCode === null && this.#process.signalCode === null) {
      this.#process.stdin?.end()
      const late = setTimeout(() => this.kill(), 5_000)
      await once(this.#process, 'exit')
      clearTimeout(late)
    }
    const { exitCode } = this.#process
    if (exitCode !== null) assert.equal(exitCode, 0, 'the driver has failed')
  }
}
