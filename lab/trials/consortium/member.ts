// A machine of the consortium: a network namespace with a folder and a shell.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { copyFileSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { shellWord } from '@myelin/base'
import type { Machine } from '@myelin/fixtures/networks/namespaces'
import { eventually } from '@myelin/testkit'
import { guideLine } from './guide.ts'

export const authorityAddress = '10.78.0.1'
export const patiently = { withinMs: 15 * 60_000, everyMs: 500 }
const lifetimeMs = 60 * 60_000

export interface Running {
  /** Of both outputs. */
  readonly lines: readonly string[]
  /** Waits for a line, and fails if the command ends without it. */
  line(pattern: RegExp): Promise<string>
  /** Resolves with the output, and fails unless the command succeeds. */
  done(): Promise<string>
  stop(): Promise<void>
}

export class Member {
  readonly name: string
  readonly folder: string
  readonly #machine: Machine
  readonly #variables: NodeJS.ProcessEnv
  #daemon: Running | undefined

  constructor(name: string, machine: Machine, root: string, variables: NodeJS.ProcessEnv) {
    this.name = name
    this.folder = join(root, name)
    this.#machine = machine
    this.#variables = { ...variables, HOME: this.folder }
    mkdirSync(this.folder)
  }

  /** Runs the line of the guide that begins with these words. `values` replace its placeholders. */
  follow(words: string, values: Readonly<Record<string, string>> = {}): Running {
    const all = Object.entries({ NAME: this.name, 'ca.example.org': authorityAddress, ...values })
    const line = guideLine(this.name, words)
    return this.run(all.reduce((text, [name, value]) => text.replaceAll(name, value), line))
  }

  run(command: string): Running {
    console.log(`${this.name}$ ${command}`)
    const options = { cwd: this.folder, env: this.#variables, timeout: lifetimeMs }
    const child = this.#machine.start('sh', ['-c', `exec ${command}`], options)
    const lines: string[] = []
    for (const input of [child.stdout, child.stderr])
      createInterface({ input }).on('line', (line) => lines.push(line))
    let hasEnded = false
    const ended = once(child, 'close').finally(() => {
      hasEnded = true
    })
    const report = () => `${this.name}$ ${command}\n${lines.join('\n')}`
    return {
      lines,
      async line(pattern) {
        const find = () => lines.find((one) => pattern.test(one))
        await eventually(() => hasEnded || find(), patiently).catch(() => {})
        return find() ?? assert.fail(`no line like ${pattern} from ${report()}`)
      },
      async done() {
        assert.equal((await ended)[0], 0, report())
        return lines.join('\n')
      },
      async stop() {
        child.kill()
        await ended
      },
    }
  }

  /** A namespace has no service manager, so this runs the command of the service. */
  async restartService(): Promise<void> {
    guideLine(this.name, 'service install')
    await this.#daemon?.stop()
    this.#daemon = this.run(`myelin up --json --home ${shellWord(join(this.folder, '.myelin'))}`)
    await this.#daemon.line(/"event":"ready"/)
  }

  sendToken(to: Member): void {
    if (to !== this) copyFileSync(join(this.folder, 'token'), join(to.folder, 'token'))
  }
}

export interface Consortium {
  readonly lab: Member
  /** North, which is the founder of the authority, south and island. */
  readonly sites: readonly [Member, Member, Member]
}
