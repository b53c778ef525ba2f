// One machine of a storm: its home, the version that it has installed, and the process of its agent. The weather and the operator
// both act on it.

import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { ActorProcess } from '../outage/actor-process.ts'
import { type Myelin, myelinIn } from './authority.ts'
import type { SmallDisk } from './disk.ts'
import { roles } from './scene.ts'

export interface MachineParts {
  /** Of the storm. */
  readonly folder: string
  readonly name: string
  readonly home: string
  /** The folder with the command and the agent of a version. */
  readonly programs: string
  /** Where its home is; undefined for a disk with room for everybody. */
  readonly disk?: SmallDisk | undefined
}

export class Machine {
  readonly name: string
  readonly home: string
  readonly disk: SmallDisk | undefined
  /** False: it lives through all of it, so that one can see what it gathers. */
  readonly isMortal: boolean
  programs: string
  readonly #folder: string
  readonly #commands = new Set<Promise<unknown>>()
  #life: { readonly process: ActorProcess; isReady: boolean; isKilled: boolean } | undefined
  #down: Promise<unknown> | undefined
  #isEnded = false

  constructor({ folder, name, home, programs, disk }: MachineParts) {
    this.#folder = folder
    this.name = name
    this.home = home
    this.programs = programs
    this.disk = disk
    this.isMortal = name !== roles.elder
  }

  /** What its agent ended with by itself. */
  get exitCode(): number | undefined {
    return this.#life?.process.exitCode
  }

  get isDown(): boolean {
    return this.#down !== undefined
  }

  /** The installed command, for its home. It waits while the machine is down. */
  readonly myelin: Myelin = async (...words) => {
    while (this.#down !== undefined) await this.#down
    const command = myelinIn(join(this.programs, 'main.mjs'))(...words, '--home', this.home)
    this.#commands.add(command)
    return await command.finally(() => this.#commands.delete(command))
  }

  /** Does nothing while its agent runs, or the machine is down. */
  begin(clockMs: number): void {
    const isRunning = this.#life?.isKilled === false && this.exitCode === undefined
    if (isRunning || this.isDown || this.#isEnded) return
    const process = new ActorProcess({
      file: join(this.programs, 'agent.mjs'),
      args: [this.#folder, this.name],
      flags: this.isMortal ? [] : ['--expose-gc'],
      log: join(this.#folder, `${this.name}.log`),
    })
    const life = { process, isReady: false, isKilled: false }
    this.#life = life
    process.begin({ clockMs })
    process.said('ready').then(
      () => Object.assign(life, { isReady: true }),
      () => {},
    )
  }

  /** Resolves when its agent works, or to false if that ends by itself. */
  async ready(): Promise<boolean> {
    for (; this.exitCode === undefined && !this.#isEnded; await sleep(50))
      if (this.#life?.isReady === true && !this.#life.isKilled) return true
    return false
  }

  setClock(clockMs: number): void {
    this.#life?.process.order({ clockMs })
  }

  async stand(ms: number): Promise<void> {
    await this.#life?.process.stand(ms)
  }

  async kill(): Promise<void> {
    const life = this.#life
    await life?.process.end()
    if (life !== undefined) life.isKilled = true
  }

  /** Kills its agent, does something to the machine while nothing runs on it, and starts the agent again. */
  async whileDown(act: () => Promise<void> | void): Promise<void> {
    while (this.#down !== undefined) await this.#down
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#down = promise
    try {
      await Promise.allSettled(this.#commands)
      await this.kill()
      this.disk?.makeRoom()
      await act()
    } finally {
      this.#down = undefined
      resolve()
      this.begin(0)
    }
  }

  /** For good. */
  async end(): Promise<void> {
    this.#isEnded = true
    await this.kill()
  }
}
