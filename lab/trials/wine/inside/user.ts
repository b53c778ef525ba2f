// A user of Windows with a profile of their own, who types commands. This folder runs under Wine,
// away from the repository, so it imports nothing but Node.js.

import assert from 'node:assert/strict'
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

const installed = resolve(import.meta.dirname, '../node_modules/myelin')
const { bin } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'))
const entry = join(installed, bin.myelin)
const patienceMs = 90_000

export interface Running {
  readonly child: ChildProcessWithoutNullStreams
  /** What it has printed so far. */
  readonly printed: { stdout: string; stderr: string }
  readonly exit: Promise<number | null>
}

export class User {
  readonly profile: string
  /** Where the user types. */
  readonly folder: string
  readonly environment: Readonly<Record<string, string | undefined>>

  constructor(name: string) {
    this.profile = resolve(import.meta.dirname, '../Users', `${name} Müller`)
    this.folder = join(this.profile, 'my project')
    const local = join(this.profile, 'AppData', 'Local')
    const temporary = join(local, 'Temp')
    for (const folder of [this.folder, temporary]) mkdirSync(folder, { recursive: true })
    const { SystemRoot, ComSpec, PATH, PATHEXT } = process.env
    this.environment = {
      SystemRoot,
      ComSpec,
      PATHEXT,
      Path: `${resolve(process.execPath, '..')};${PATH}`,
      USERPROFILE: this.profile,
      LOCALAPPDATA: local,
      TEMP: temporary,
      TMP: temporary,
      APPDATA: join(this.profile, 'AppData', 'Roaming'),
    }
  }

  start(...words: string[]): Running {
    return this.launch(process.execPath, [entry, ...words])
  }

  launch(program: string, words: readonly string[], isVerbatim = false): Running {
    const options = { cwd: this.folder, env: this.environment }
    const child = spawn(program, words, { ...options, windowsVerbatimArguments: isVerbatim })
    const printed = { stdout: '', stderr: '' }
    for (const name of ['stdout', 'stderr'] as const)
      child[name].setEncoding('utf8').on('data', (text: string) => {
        printed[name] += text
      })
    return { child, printed, exit: once(child, 'close').then(([code]) => code) }
  }

  /** The output of a command that has to succeed. */
  async run(...words: string[]): Promise<string> {
    return await finish(this.start(...words))
  }

  /** The error of a command that has to fail. */
  async fail(...words: string[]): Promise<string> {
    const running = this.start(...words)
    await finish(running).then(
      () => assert.fail(`myelin ${words.join(' ')} succeeds`),
      () => {},
    )
    return running.printed.stderr
  }

  /** Resolves when the agent listens. */
  async up(...words: string[]): Promise<Running> {
    const running = this.start('up', ...words)
    const { printed } = running
    await until(() => assert.match(printed.stdout + printed.stderr, /^address/m))
    return running
  }
}

/** Gives a program its input, and returns its output. Throws unless it ends with 0. */
export async function finish({ child, printed, exit }: Running, input = ''): Promise<string> {
  child.stdin.on('error', () => {}).end(input)
  const timer = setTimeout(() => child.kill(), 3 * patienceMs)
  const code = await exit.finally(() => clearTimeout(timer))
  const command = child.spawnargs.slice(2, 4).join(' ')
  assert.equal(code, 0, `${command} ends with ${code}: ${printed.stdout}${printed.stderr}`)
  return printed.stdout
}

/** Tries until the check throws no more. */
export async function until<Value>(check: () => Value | Promise<Value>): Promise<Value> {
  for (const endMs = performance.now() + patienceMs; ; await sleep(200)) {
    try {
      return await check()
    } catch (error) {
      if (performance.now() > endMs) throw error
    }
  }
}
