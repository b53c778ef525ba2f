// A daemon in a folder of its own, with its commands and its control socket.

import assert from 'node:assert/strict'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describeError } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { type Control, connectControl } from '@myelin/node/control'
import { eventually } from '@myelin/testkit'
import { type RunningMyelin, type RunResult, runMyelin, startMyelin } from '../run-myelin.ts'

export class Machine implements AsyncDisposable {
  readonly name: string
  readonly folder: string
  readonly home: string
  /** By their dotted names. They are written to its myelin.toml. */
  readonly settings: Record<string, unknown> = {}
  /** The default is one TCP port, which stays the same across restarts. */
  readonly listen: string[] = []
  /** What its daemons have printed. */
  readonly #logs: (readonly string[])[] = []
  readonly #program: string | undefined
  #id: AgentId | undefined
  #processes = new AsyncDisposableStack()
  #control: Control | undefined

  /** `program` is an installed `myelin`. */
  constructor(root: string, name: string, program?: string) {
    this.#program = program
    this.name = name
    this.folder = join(root, name)
    this.home = join(this.folder, '.myelin')
    mkdirSync(this.folder)
  }

  get id(): AgentId {
    assert.ok(this.#id, `${this.name} has not run yet`)
    return this.#id
  }

  get log(): readonly string[] {
    return this.#logs.flat()
  }

  readonly call: Control['call'] = async (method, params, options) => {
    assert.ok(this.#control, `${this.name} is not running`)
    return await this.#control.call(method, params, options)
  }

  configure(): void {
    const all = Object.entries({ name: this.name, listen: this.listen, ...this.settings })
    const lines = all.map(([name, value]) => `${name} = ${JSON.stringify(value)}\n`)
    writeFileSync(join(this.folder, 'myelin.toml'), lines.join(''))
  }

  async up(): Promise<void> {
    const daemon = this.start('up', '--json')
    this.#logs.push(daemon.lines)
    await daemon.line(/"event":"ready"/)
    this.#control = await connectControl(this.home)
    this.#id = (await this.call('status', {})).agent
  }

  /** Ends all its processes without warning, as a crash does. */
  async kill(): Promise<void> {
    const processes = this.#processes
    this.#processes = new AsyncDisposableStack()
    await processes.disposeAsync()
    await this.#control?.[Symbol.asyncDispose]()
    this.#control = undefined
  }

  /** With its settings as they are now. */
  async restart(): Promise<void> {
    await this.kill()
    this.configure()
    await this.up()
  }

  /** Leaves an empty machine in its place. */
  async lose(): Promise<void> {
    await this.kill()
    rmSync(this.folder, { recursive: true })
    mkdirSync(this.folder)
  }

  run(...words: readonly string[]): Promise<RunResult> {
    return runMyelin(words, this.#place)
  }

  /** The process ends when the machine is killed. */
  start(...words: readonly string[]): RunningMyelin {
    return this.#processes.use(startMyelin(words, this.#place))
  }

  async ok(...words: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run(...words)
    assert.equal(code, 0, `${this.name}$ myelin ${words.join(' ')}\n${stdout}${stderr}`)
    return stdout
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill()
  }

  /** Without `MYELIN_HOME`, the commands of assistants would start an agent of their own in the background. */
  get #place() {
    const environment = { HOME: this.folder, MYELIN_HOME: this.home }
    return { cwd: this.folder, environment, program: this.#program }
  }
}

/** Tries until nothing is thrown. At the deadline it fails with the last error. */
export async function until<Value>(attempt: () => Promise<Value>): Promise<Value> {
  let last = 'no attempt has ended'
  const look = () =>
    attempt().then(
      (value) => ({ value }),
      (error) => {
        last = describeError(error)
      },
    )
  const found = await eventually(look, { withinMs: 30_000, everyMs: 200 }).catch(() => undefined)
  assert.ok(found, `tried in vain: ${last}`)
  return found.value
}

export function encoded(text: string): string {
  return Buffer.from(text).toString('base64url')
}
