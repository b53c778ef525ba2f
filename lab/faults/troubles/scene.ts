// The agents of one trouble: daemons on loopback, each with a folder as `myelin init` leaves it.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  type RunningMyelin,
  type RunResult,
  runMyelin,
  startMyelin,
} from '@myelin/fixtures/command/run-myelin'
import { connectControl, createAgent } from '@myelin/node'
import { patientMs } from '@myelin/testkit'

/** The tool has a network of its own, in which every port is free. */
let lastPort = 20_000

export class Scene implements AsyncDisposable {
  readonly folder = mkdtempSync(join(tmpdir(), 'myelin-troubles-'))
  readonly opened = new AsyncDisposableStack()

  constructor() {
    this.opened.defer(() => rmSync(this.folder, { recursive: true, force: true }))
  }

  /** `settings` are lines of TOML with dotted keys. */
  async start(name: string, settings: readonly string[] = [], listen = ''): Promise<Daemon> {
    const daemon = new Daemon(this.folder, name)
    this.opened.defer(() => daemon.kill())
    await daemon.create(settings, listen)
    await daemon.start()
    return daemon
  }

  /** Each of them has joined all before it. */
  async swarm<const Names extends readonly string[]>(
    names: Names,
    settings: readonly string[] = [],
  ) {
    const daemons: Daemon[] = []
    for (const name of names) {
      const daemon = await this.start(name, settings)
      await using own = await connectControl(daemon.home)
      for (const other of daemons) {
        await using control = await connectControl(other.home)
        // In a mesh, a join can meet a call without the token, and is refused with it.
        await until(async () =>
          own.call('join', {
            token: (await control.call('invite', { roles: ['member'] })).token,
            roles: ['member'],
          }),
        )
      }
      daemons.push(daemon)
    }
    return daemons as { [At in keyof Names]: Daemon }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.opened.disposeAsync()
  }
}

export class Daemon {
  readonly name: string
  readonly folder: string
  readonly home: string
  readonly metricsPort = ++lastPort
  readonly #environment: Readonly<Record<string, string>>
  #process: RunningMyelin | undefined

  constructor(root: string, name: string) {
    this.name = name
    this.folder = join(root, name)
    this.home = join(this.folder, '.myelin')
    this.#environment = { HOME: root, XDG_DATA_HOME: root, XDG_RUNTIME_DIR: root }
  }

  async create(settings: readonly string[], protocols: string): Promise<void> {
    mkdirSync(this.folder, { recursive: true })
    const lines = [
      `name = "${this.name}"`,
      'home = ".myelin"',
      `listen = ["/ip4/127.0.0.1/tcp/${++lastPort}${protocols}"]`,
      `metrics.port = ${this.metricsPort}`,
      `http.port = ${++lastPort}`,
    ]
    writeFileSync(join(this.folder, 'myelin.toml'), [...lines, ...settings, ''].join('\n'))
    await (await createAgent({ name: this.name, home: this.home })).close()
  }

  async start(): Promise<void> {
    const place = { cwd: this.folder, environment: this.#environment }
    this.#process = startMyelin(['up'], { ...place, lifetimeMs: 15 * 60_000 })
    await this.#process.line(/^address/)
  }

  async kill(): Promise<void> {
    await this.#process?.[Symbol.asyncDispose]()
  }

  /** Runs a command in its folder. */
  try(...words: string[]): Promise<RunResult> {
    return runMyelin(words, { cwd: this.folder, environment: this.#environment })
  }

  /** The same, but it has to succeed. Returns its output. */
  async run(...words: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.try(...words)
    if (code === 0) return stdout
    throw new Error(`myelin ${words.join(' ')} at ${this.name}: ${code}\n${stdout}${stderr}`)
  }
}

/** Repeats a check until it does not throw. */
export async function until<Value>(check: () => Promise<Value>): Promise<Value> {
  const endMs = performance.now() + patientMs(60_000)
  for (;;) {
    try {
      return await check()
    } catch (error) {
      if (performance.now() > endMs) throw error
      await sleep(500)
    }
  }
}
