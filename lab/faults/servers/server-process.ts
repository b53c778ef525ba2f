// A real server on a small disk of its own, behind a link that can be slowed down.

import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { answers } from '@myelin/fixtures/servers/servers'
import { eventually } from '@myelin/testkit'
import { proxyTo } from '../../networks/wire.ts'
import type { Cell } from './cell.ts'

export interface ServerOptions {
  readonly program: string
  /** Where it listens. Each cell has a network of its own, so every port is free. */
  readonly port: number
  /** Asked at each start. `data` is the folder on its disk. */
  words(data: string): readonly string[]
  readonly environment?: Readonly<Record<string, string>>
}

export class ServerProcess {
  readonly port: number
  /** The port for Myelin: that of the slow link in the cell that has one, and else `port`. */
  readonly publicPort: number
  readonly data: string
  /** The delay of the link, one way. */
  readonly link = { delayMs: 0 }
  readonly #options: ServerOptions
  readonly #logFile: string
  #child: ChildProcess | undefined

  private constructor(cell: Cell, options: ServerOptions) {
    this.#options = options
    this.port = options.port
    this.publicPort = options.port + (cell.trouble === 'slow' ? 10_000 : 0)
    this.data = join(cell.folder, `${options.program}-data`)
    this.#logFile = join(cell.folder, `${options.program}.log`)
  }

  static async start(cell: Cell, options: ServerOptions): Promise<ServerProcess> {
    const server = new ServerProcess(cell, options)
    mkdirSync(server.data)
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=512m', 'tmpfs', server.data])
    if (server.publicPort !== server.port)
      await proxyTo(server.port, () => server.link, server.publicPort)
    await server.start()
    return server
  }

  /** What it has printed, in all its lives. */
  get log(): string {
    return readFileSync(this.#logFile, 'utf8')
  }

  get isFrozen(): boolean {
    return /^State:\s+T/m.test(readFileSync(`/proc/${this.#child?.pid}/status`, 'utf8'))
  }

  async start(): Promise<void> {
    const { program, words, environment } = this.#options
    const log = openSync(this.#logFile, 'a')
    const env = { ...process.env, ...environment }
    // In a group of its own, since the kernel thaws the processes of a group that becomes an orphan.
    const options = { env, detached: true }
    this.#child = spawn(program, words(this.data), { ...options, stdio: ['ignore', log, log] })
    closeSync(log)
    await eventually(() => answers(this.port), { what: `${program} to listen` })
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal)
  }

  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    const child = this.#child
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return
    child.kill(signal)
    await once(child, 'exit')
  }

  /** Ends it in order, and starts it with the words and files of now. */
  async restart(): Promise<void> {
    await this.kill('SIGTERM')
    await this.start()
  }

  wipe(): void {
    for (const name of readdirSync(this.data)) rmSync(join(this.data, name), { recursive: true })
  }

  /** Shrinks its disk to what is used, or gives it room again. */
  setDiskFull(isFull: boolean): void {
    const used = execFileSync('df', ['--output=used', '-k', this.data], { encoding: 'utf8' })
    const size = isFull ? `${Math.max(4, Number(/\d+/.exec(used)))}k` : '512m'
    execFileSync('mount', ['-o', `remount,size=${size}`, this.data])
  }
}
