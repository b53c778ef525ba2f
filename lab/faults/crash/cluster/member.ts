// A member of the cluster under test: `myelin up` in a process and a folder of its own, and in a network of its own if there is
// one.

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { type Control, connectControl } from '@myelin/daemon/control'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import type { Machine } from '@myelin/fixtures/networks/namespaces'

const startMsMax = 30_000

export interface MemberParts {
  readonly name: string
  /** Of the whole test. */
  readonly folder: string
  readonly address: string
  readonly machine: Machine | undefined
}

export class ClusterMember {
  readonly name: string
  readonly home: string
  readonly #folder: string
  readonly #parts: MemberParts
  #child: ChildProcess | undefined
  #control: Control | undefined

  constructor(parts: MemberParts) {
    this.#parts = parts
    this.name = parts.name
    this.#folder = join(parts.folder, parts.name)
    this.home = join(this.#folder, '.myelin')
    mkdirSync(this.#folder)
  }

  get machine(): Machine | undefined {
    return this.#parts.machine
  }

  /** The connection to its door. Undefined while the process is gone. */
  get control(): Control | undefined {
    return this.#control?.isOpen === true ? this.#control : undefined
  }

  async create(): Promise<void> {
    const words = ['init', this.name, '--listen', this.#parts.address]
    const { code, stderr } = await runMyelin(words, { cwd: this.#folder })
    if (code !== 0) throw new Error(`myelin init exits with ${code}: ${stderr}`)
  }

  /** Resolves when it answers. */
  async start(): Promise<void> {
    if (this.#isAlive) return
    const log = openSync(`${this.#folder}.log`, 'a')
    const { machine } = this
    const inside = machine === undefined ? [] : ['ip', 'netns', 'exec', machine.namespace]
    const [program = '', ...words] = [...inside, commandProgram, ...commandWords, 'up']
    const child = spawn(program, words, { cwd: this.#folder, stdio: ['ignore', log, log] })
    closeSync(log)
    this.#child = child
    const endMs = performance.now() + startMsMax
    for (;;) {
      const control = await connectControl(this.home).catch(() => undefined)
      if (control !== undefined) {
        this.#control = control
        return
      }
      if (child.exitCode !== null || performance.now() > endMs)
        throw new Error(`${this.name} does not start; see ${this.#folder}.log`)
      await new Promise((resolve) => setTimeout(resolve, 20))
    }
  }

  /** Resolves when the process is gone, as after `kill -9`. */
  async kill(): Promise<void> {
    const child = this.#child
    if (child === undefined || !this.#isAlive) return
    const gone = once(child, 'exit')
    child.kill('SIGKILL')
    await gone
    await this.#control?.[Symbol.asyncDispose]()
  }

  /** It stands still, as a machine that swaps does, until it goes on. */
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    if (this.#isAlive) this.#child?.kill(signal)
  }

  get #isAlive(): boolean {
    return this.#child?.exitCode === null && this.#child.signalCode === null
  }
}
