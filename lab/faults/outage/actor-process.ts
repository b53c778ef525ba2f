// One program of a test of outages, life after life: begun, told what to do, stopped for a while, killed.

import { type ChildProcess, fork } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import type { ClockOrder, Word } from './scene.ts'

export interface ActorProgram {
  readonly file: string
  readonly args: readonly string[]
  /** Of Node. */
  readonly flags?: readonly string[]
  /** Where its standard error goes, instead of ours. */
  readonly log?: string
}

export class ActorProcess<Told extends ClockOrder = ClockOrder> {
  readonly #program: ActorProgram
  #child: ChildProcess | undefined
  #words = new Map<Word, PromiseWithResolvers<void>>()

  constructor(program: ActorProgram) {
    this.#program = program
  }

  /** What it ended with by itself; undefined while it lives, and after a kill. */
  get exitCode(): number | undefined {
    return this.#child?.exitCode ?? undefined
  }

  begin(order: Told): void {
    const { file, args, flags = [], log } = this.#program
    const errors = log === undefined ? 'inherit' : openSync(log, 'a')
    this.#words = new Map()
    const child = fork(file, args, {
      execArgv: [...flags],
      stdio: ['ignore', 'inherit', errors, 'ipc'],
      env: { ...process.env, ACTOR_CLOCK_MS: String(order.clockMs ?? 0) },
    })
    if (typeof errors === 'number') closeSync(errors)
    this.#child = child
    child.on('message', (word: Word) => this.#word(word).resolve())
    // Whoever dies by itself is waited for in vain: what it said last is on its standard error.
    child.on('exit', (code) => {
      if (code !== null) for (const { reject } of this.#words.values()) reject(died(args, code))
    })
    child.on('error', () => {})
    this.order(order)
  }

  order(order: Told): void {
    this.#child?.send(order, () => {})
  }

  said(word: Word): Promise<void> {
    return this.#word(word).promise
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#child?.kill(signal)
  }

  /** As a laptop that is closed, or a machine that swaps. */
  async stand(ms: number): Promise<void> {
    this.#child?.kill('SIGSTOP')
    await new Promise((resolve) => setTimeout(resolve, ms))
    this.#child?.kill('SIGCONT')
  }

  /** Resolves when the process is gone. */
  async end(): Promise<void> {
    const child = this.#child
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return
    const { promise, resolve } = Promise.withResolvers<void>()
    child.once('exit', () => resolve())
    child.kill('SIGKILL')
    await promise
  }

  #word(word: Word): PromiseWithResolvers<void> {
    let said = this.#words.get(word)
    if (said === undefined) {
      said = Promise.withResolvers<void>()
      said.promise.catch(() => {})
      this.#words.set(word, said)
    }
    return said
  }
}

function died(args: readonly string[], code: number): Error {
  return new Error(`${args.at(-1)} ended by itself with ${code}`)
}
