// An agent that runs as a process of its own, and the commands that its user types.

import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '@myelin/testkit'
import { type RunningMyelin, runMyelin, startMyelin } from './run-myelin.ts'

/** An agent in a folder of its own. */
export class Member {
  readonly #cwd: string
  running: RunningMyelin | undefined

  constructor(root: string, name: string) {
    this.#cwd = join(root, name)
    mkdirSync(this.#cwd)
  }

  async ok(...words: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run(...words)
    assert.equal(code, 0, `${words.join(' ')}: ${stderr}`)
    return stdout.trim()
  }

  run(...words: string[]) {
    return runMyelin(words, { cwd: this.#cwd })
  }

  async up(): Promise<void> {
    this.running = startMyelin(['up'], { cwd: this.#cwd })
    await this.running.line(/^address /)
  }

  /** Asks again until the command succeeds. */
  async until<Value>(ask: () => Promise<Value>): Promise<Value> {
    const look = async () => {
      const found = await ask().catch(() => undefined)
      return found !== undefined && { found }
    }
    return (await eventually(look, { what: `${ask}`, withinMs: 60_000 })).found
  }

  // biome-ignore lint/suspicious/noExplicitAny: the shape of each document is what the test asserts.
  async json(...words: string[]): Promise<any> {
    return JSON.parse(await this.ok(...words, '--json'))
  }
}

/** Starts an agent for each name, in a folder of its own. They listen on loopback, and end with `open`. */
export async function startMembers(
  root: string,
  names: readonly string[],
  open: AsyncDisposableStack,
): Promise<readonly Member[]> {
  const all = names.map((name) => new Member(root, name))
  open.defer(async () => {
    for (const member of all) await member.running?.[Symbol.asyncDispose]()
  })
  const listen = ['--listen', '/ip4/127.0.0.1/tcp/0']
  await Promise.all(all.map((member, i) => member.ok('init', names[i] ?? '', ...listen)))
  await Promise.all(all.map((member) => member.up()))
  return all
}
