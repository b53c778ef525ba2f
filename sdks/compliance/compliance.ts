// The tests that every package for another language has to pass.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { type Language, type Step, sectionsOf } from './cases.ts'
import type { Daemon } from './daemon.ts'
import { Driver } from './driver.ts'
import { environment } from './environment.ts'
import { runIn } from './example.ts'
import { openScene, type Places } from './scene.ts'
import { replayTranscript } from './transcript.ts'

/** A command that is not awaited has this long to reach the agent. Its result does not depend on that. */
const beginningMs = 200

export interface ComplianceOptions {
  readonly language: Language
  /** Commands without which the tests are skipped. */
  readonly needs: readonly string[]
  /** The folder of the package, in which it is built. */
  readonly folder: string
  readonly build?: readonly string[]
  readonly driver: readonly string[]
}

/** Why tests have to be skipped, or false. */
export function missingTools(tools: readonly string[]): string | false {
  const missing = tools.filter((tool) => spawnSync('which', [tool]).status !== 0)
  return missing.length > 0 && `${missing.join(', ')} not installed`
}

export function compliance({ language, needs, folder, build, driver }: ComplianceOptions): void {
  const skip = missingTools(needs)
  const openDriver = () => new Driver(driver, environment)

  test(`${language} passes the compliance cases`, { skip }, async (t) => {
    if (build !== undefined) await runIn(folder, build)
    await using scene = await openScene()
    await using drivers = new Drivers(openDriver, scene.places, scene.daemon)
    for (const { title, steps } of sectionsOf(language).flatMap(({ cases }) => cases)) {
      await t.test(title, async () => {
        try {
          for (const [i, step] of steps.entries()) {
            const actual = await take(step, drivers, steps[i - 1])
            matches(actual, place(step.result, scene.places), step.command)
          }
          await drivers.close()
        } catch (error) {
          drivers.kill()
          throw error
        }
      })
    }
    await t.test('Other content under a used key fails', async () => {
      await using program = openDriver()
      assert.equal(await program.run(place('connect {door} - -', scene.places)), 'ok')
      assert.equal(await program.run('keyed peer order stored tea'), 'ok')
      assert.equal(await program.run('keyed peer order stored tea'), 'ok')
      assert.equal(await program.run('keyed peer order stored ale'), 'error FABRIC_KEY_REUSED')
    })
    await t.test('A worker is lost if its program is killed, and not if that closes', async () => {
      assert.doesNotMatch(await reasonAfter('close', drivers), /lost/)
      assert.match(await reasonAfter('kill', drivers), /lost/)
    })
  })

  test(`${language} notices that its agent was killed, and takes its agent along`, {
    skip,
  }, async () => {
    await using program = openDriver()
    const startAgent = async () => {
      assert.equal(await program.run('start --name solo'), 'ok')
      const status = JSON.parse((await program.run('call status')).slice(3)) as { pid: number }
      return status.pid
    }
    process.kill(await startAgent(), 'SIGKILL')
    assert.equal(await program.run('call status'), 'error DOOR_CLOSED')
    const agent = await startAgent()
    program.kill()
    await ended(agent)
  })

  test(`${language} writes what the transcript says`, { skip }, async () => {
    await using program = openDriver()
    await replayTranscript((command) => program.run(command))
  })
}

/** Why a job with one attempt is dead after its worker's program has ended in this way. */
async function reasonAfter(end: 'close' | 'kill', drivers: Drivers): Promise<string> {
  await drivers.run('a', `work ${end} {}`)
  const id = (await drivers.run('b', `submit ${end} {"attempts":1} ["wait"]`)).slice('ok '.length)
  assert.equal(await drivers.run('a', 'next'), `ok ${end} wait`)
  await drivers.run('a', end)
  assert.equal(await drivers.run('b', 'job-result'), 'error JOB_DEAD')
  const status = await drivers.run('b', `call job-status {"id":"${id}"}`)
  drivers.kill()
  return JSON.parse(status.slice('ok '.length)).error
}

/** Rejects if the process is still there after ten seconds. */
async function ended(pid: number): Promise<void> {
  for (let tries = 0; tries < 100; tries += 1) {
    try {
      process.kill(pid, 0)
    } catch {
      return
    }
    await setTimeout(100)
  }
  assert.fail('the agent outlives its program')
}

/** Nothing confirms that a program has left, so the agent may still count it as the handler of its type. */
async function take(
  { program, command, result }: Step,
  drivers: Drivers,
  before?: Step,
): Promise<string> {
  for (let tries = 0; ; tries += 1) {
    const actual = await drivers.run(program, command)
    const isTaken = actual === 'error FABRIC_HANDLER_EXISTS'
    const isGivenToIt = before?.command === 'close' && actual.startsWith('ok call-back error')
    if (actual === result || !(isTaken || isGivenToIt) || tries === 100) return actual
    await setTimeout(50)
  }
}

/** Replaces names in braces. Other braces belong to JSON. */
function place(text: string, places: Places): string {
  return text.replace(/\{(\w+)\}/g, (_, name: string) => places[name] ?? '')
}

function matches(actual: string, expected: string, command: string): void {
  const pattern = expected.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&').replaceAll('…', '.*')
  if (!new RegExp(`^${pattern}$`).test(actual)) assert.equal(actual, expected, command)
}

/** The programs a, b and c. Each is started when a case needs it, and connected anew for each case. */
class Drivers implements AsyncDisposable {
  readonly #open: () => Driver
  readonly #places: Places
  readonly #drivers = new Map<string, Driver>()
  readonly #connected = new Set<string>()
  readonly #daemon: Daemon
  /** The results of the commands that began with `&`. */
  readonly #pending = new Map<string, Promise<string>>()
  #last = ''
  #job = ''

  constructor(open: () => Driver, places: Places, daemon: Daemon) {
    this.#open = open
    this.#daemon = daemon
    this.#places = places
  }

  async run(program: string, command: string): Promise<string> {
    if (command === '&') return await (this.#pending.get(program) ?? 'nothing has begun')
    if (program === '-') await this.#daemon.run(command)
    else if (command.startsWith('&')) {
      this.#pending.set(program, this.#send(program, command.slice(1)))
      await setTimeout(beginningMs)
    } else return await this.#send(program, command)
    return 'ok'
  }

  async #send(program: string, command: string): Promise<string> {
    let driver = this.#drivers.get(program)
    if (driver === undefined) {
      driver = this.#open()
      this.#drivers.set(program, driver)
    }
    if (command === 'kill') {
      // Until it has ended, it shares the messages of a source with the next reader.
      driver.kill()
      await driver[Symbol.asyncDispose]()
      this.#drivers.delete(program)
      this.#connected.delete(program)
      return 'ok'
    }
    const opens = /^(?:connect|reconnect|start) /.test(command)
    if (!opens && !this.#connected.has(program))
      assert.equal(await driver.run(`connect ${this.#places.door} - -`), 'ok')
    const result = await driver.run(
      place(command, { ...this.#places, last: this.#last, job: this.#job }),
    )
    this.#last = result.slice('ok '.length)
    if (command.startsWith('submit ')) this.#job = this.#last
    if (opens && result !== 'ok') this.#connected.delete(program)
    else this.#connected.add(program)
    return result
  }

  async close(): Promise<void> {
    for (const program of this.#connected) await this.#drivers.get(program)?.run('close')
    this.#connected.clear()
  }

  /** The next case begins with new processes. */
  kill(): void {
    for (const driver of this.#drivers.values()) driver.kill()
    this.#drivers.clear()
    this.#connected.clear()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const driver of this.#drivers.values()) await driver[Symbol.asyncDispose]()
  }
}
