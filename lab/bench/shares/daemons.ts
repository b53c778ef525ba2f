// Two running agents, Ann and Bob, and the commands beside them.

import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { eventually } from '@myelin/testkit'

export type Side = 'ann' | 'bob'
export const packageFolder: string = resolve(import.meta.dirname, '../../../dist/bench')

export class Daemons extends AsyncDisposableStack {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'myelin-bench-'))
  readonly agents: Partial<Record<Side, ChildProcess>> = {}
  /** What starts a program on the machine of a side. */
  readonly prefixes: Record<Side, readonly string[]> = { ann: [], bob: [] }

  constructor() {
    super()
    this.defer(() => rmSync(this.folder, { recursive: true, force: true }))
  }

  /** Ann listens at `host`. */
  async join(host: string): Promise<void> {
    for (const [side, at] of [
      ['ann', host],
      ['bob', '127.0.0.1'],
    ] as const) {
      await this.run(this.myelin(side, `init --name ${side} --listen /ip4/${at}/tcp/0`))
      await this.up(side)
    }
    await this.run(this.myelin('bob', `join ${await this.run(this.myelin('ann', 'invite'))}`))
  }

  async up(side: Side): Promise<void> {
    this.agents[side] = (await this.start(this.myelin(side, 'up'), /agent-started/)).child
  }

  myelin(side: Side, line: string): string[] {
    const command = [...this.prefixes[side], process.execPath, join(packageFolder, 'main.mjs')]
    const home = join(this.folder, side)
    return [...command, ...line.split(' '), '--home', home, '--config', `${home}.toml`]
  }

  async run([program = '', ...words]: readonly string[]): Promise<string> {
    const options = { cwd: this.folder, timeout: 600_000 }
    return (await promisify(execFile)(program, words, options)).stdout.trim()
  }

  async start(
    [program = '', ...words]: readonly string[],
    ready: RegExp,
  ): Promise<{ child: ChildProcess; said: string }> {
    const child = spawn(program, words, { cwd: this.folder })
    this.defer(async () => void (child.kill() && (await once(child, 'exit'))))
    let said = ''
    for (const output of [child.stdout, child.stderr]) output.on('data', (chunk) => (said += chunk))
    await eventually(() => ready.test(said)).catch(() => Promise.reject(new Error(said)))
    return { child, said }
  }
}

export async function timeMs(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  await work()
  return performance.now() - startMs
}
