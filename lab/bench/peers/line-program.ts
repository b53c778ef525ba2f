// A program that takes part in a bench from a process of its own, and answers each line with one line.

import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'

export class LineProgram implements AsyncDisposable {
  readonly #child: ChildProcess
  readonly #lines: AsyncIterator<string>

  constructor(program: string, words: readonly string[], environment: NodeJS.ProcessEnv = {}) {
    this.#child = spawn(program, words, {
      stdio: ['pipe', 'pipe', 'inherit'],
      env: { ...process.env, ...environment },
    })
    const output = createInterface({ input: this.#child.stdout as NodeJS.ReadableStream })
    this.#lines = output[Symbol.asyncIterator]()
  }

  get pid(): number {
    return this.#child.pid as number
  }

  ask(...words: (string | number)[]): Promise<string> {
    this.#child.stdin?.write(`${words.join(' ')}\n`)
    return this.next()
  }

  /** The next line that it says. */
  async next(): Promise<string> {
    const { value, done } = await this.#lines.next()
    if (done === true) throw new Error('a program of the bench has ended; what it said is above')
    return value
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await endProcess(this.#child)
  }
}

export async function endProcess(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return
  const ended = new Promise((done) => child.once('exit', done))
  child.kill()
  await ended
}
