// Where one sample runs: an empty folder and an empty home. What was started here ends with it.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { getTestContext, type TestContext } from 'node:test'
import type { Installation } from '@myelin/fixtures/samples/installation'
import { patientMs } from '@myelin/testkit'

/** Shorter than the runner's limits for a test and a slow one, so that the failure shows what the program has printed. */
const programMsMax = { quick: 30_000, slow: 150_000 } as const

export interface Printed {
  stdout: string
  stderr: string
}

export class Terminal implements AsyncDisposable {
  readonly folder: string
  readonly environment: Record<string, string>
  readonly #installation: Installation
  readonly #entry: readonly string[] | undefined
  #started = new AsyncDisposableStack()

  /** `entry` starts a program in another network than that of the installation. */
  constructor(installation: Installation, entry?: readonly string[]) {
    this.#entry = entry
    const place = mkdtempSync(join(installation.folder, 's'))
    const home = join(place, 'home')
    this.folder = join(place, 'own')
    for (const folder of [home, this.folder]) mkdirSync(folder)
    this.environment = { ...installation.environment, HOME: home, TMPDIR: place }
    this.#installation = installation
  }

  /** Resolves when the program has ended with 0. With `isReady`, it has to go on instead, and this resolves when that holds. */
  run(words: readonly string[], isReady?: (printed: Printed) => boolean): Promise<Printed> {
    const [program = '', ...rest] =
      this.#entry?.concat(words) ?? this.#installation.inNetwork(words)
    const child = spawn(program, rest, {
      cwd: this.folder,
      env: this.environment,
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    })
    const printed: Printed = { stdout: '', stderr: '' }
    const { promise, resolve, reject } = Promise.withResolvers<Printed>()
    for (const name of ['stdout', 'stderr'] as const)
      child[name].setEncoding('utf8').on('data', (text: string) => {
        printed[name] += text
        if (!isReady?.(printed)) return
        // From now on it serves the test, which has a time limit of its own.
        clearTimeout(timer)
        resolve(printed)
      })
    const isSlow = (getTestContext() as TestContext | undefined)?.tags.includes('slow')
    const limitMs = patientMs(isSlow ? programMsMax.slow : programMsMax.quick)
    const timer = setTimeout(() => killGroup(child.pid), limitMs)
    const closed = new Promise<void>((done) => {
      child.on('error', reject).on('close', (code) => {
        clearTimeout(timer)
        done()
        if (code === 0 && isReady === undefined) return resolve(printed)
        const end = code === null ? 'did not end by itself' : `ended with ${code}`
        reject(new Error(`${words.at(-1)} ${end}:\n${printed.stdout}${printed.stderr}`))
      })
    })
    this.#started.defer(async () => {
      killGroup(child.pid)
      await closed
    })
    return promise
  }

  killAll(): Promise<void> {
    const started = this.#started
    this.#started = new AsyncDisposableStack()
    return started.disposeAsync()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.killAll()
  }
}

/** A program in Python has started agents, which are in its group. */
function killGroup(pid: number | undefined): void {
  try {
    if (pid !== undefined) process.kill(-pid, 'SIGKILL')
  } catch (error) {
    assert.match(String((error as { code?: string }).code), /^(?:EPERM|ESRCH)$/)
  }
}
