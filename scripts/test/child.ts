// A process that the runner starts. It leads a process group and has a temporary folder of its own, so that nothing of it
// is left when it has ended, when it is stopped, or when the runner is interrupted.

import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import { eventsDescriptor } from './events.ts'

const isWindows = process.platform === 'win32'
const outputCharactersMax = 20_000
/** A program in another process group may hold the pipes open for ever. */
const drainMs = 1_000
const running = new Set<Child>()

export interface ChildOptions {
  /** In place of the variables of this process, which it gets without those of proxies. */
  readonly inherited?: NodeJS.ProcessEnv
  readonly environment?: Readonly<Record<string, string>>
  /** For a program that leaves its evidence in its temporary folder. */
  readonly keepsFolderAfterFailure?: boolean
  readonly onOutput?: (text: string) => void
  readonly onEventLine?: (line: string) => void
}

export class Child {
  /** Resolves to the exit code, or to the signal or error that ended it. */
  readonly ended: Promise<number | string>
  readonly #process: ChildProcess
  // The name is short, because the path of a Unix socket is limited.
  readonly #folder = mkdtempSync(join(tmpdir(), 't'))
  #output = ''

  constructor([program = '', ...words]: readonly string[], options: ChildOptions = {}) {
    // Some tests run programs as other users.
    chmodSync(this.#folder, 0o1777)
    const temporary = { TMPDIR: this.#folder, TMP: this.#folder, TEMP: this.#folder }
    // Tests never use a proxy of this machine.
    const own = Object.entries(process.env).filter(
      ([name]) => !/^(?:https?|all|no)_proxy$|^MYELIN_PROXY_/i.test(name),
    )
    const { inherited = Object.fromEntries(own) } = options
    this.#process = spawn(program, words, {
      env: { ...inherited, ...temporary, ...options.environment },
      stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
      detached: !isWindows,
    })
    running.add(this)
    for (const stream of [this.#process.stdout, this.#process.stderr])
      stream?.setEncoding('utf8').on('data', (text: string) => {
        this.#output = (this.#output + text).slice(-outputCharactersMax)
        options.onOutput?.(text)
      })
    const input = this.#process.stdio[eventsDescriptor] as Readable
    createInterface({ input }).on('line', async (line) => {
      await pipesRead()
      options.onEventLine?.(line)
    })
    this.ended = this.#end(options.keepsFolderAfterFailure === true)
  }

  /** What it has printed since the last call. */
  takeOutput(): string {
    const output = this.#output
    this.#output = ''
    return output.trim()
  }

  /** Kills it with all that it has started. */
  stop(): void {
    const { pid, exitCode, signalCode } = this.#process
    if (pid === undefined) return
    const isAlive = exitCode === null && signalCode === null
    if (!isWindows) for (const id of [-pid, ...(isAlive ? descendantsOf(pid) : [])]) kill(id)
    else if (isAlive) spawnSync('taskkill', ['/pid', `${pid}`, '/t', '/f'])
  }

  removeFolder(): void {
    try {
      rmSync(this.#folder, { recursive: true, force: true, maxRetries: 3 })
    } catch {
      // A test that was stopped may have left a file system mounted there.
    }
  }

  async #end(keepsFolderAfterFailure: boolean): Promise<number | string> {
    const closed = once(this.#process, 'close').catch(() => {})
    const [code, signal] = await once(this.#process, 'exit').catch((error) => [String(error)])
    this.stop()
    await Promise.race([closed, sleep(drainMs, undefined, { ref: false })])
    await pipesRead()
    for (const stream of this.#process.stdio) stream?.destroy()
    running.delete(this)
    if (code === 0 || !keepsFolderAfterFailure) this.removeFolder()
    return code ?? signal
  }
}

/** For a runner that is about to exit. */
export function stopChildren(): void {
  for (const child of running) child.stop()
  for (const child of running) child.removeFolder()
}

/** Pipes are read in any order, so an event could overtake what was printed before it. A whole turn reads them all. */
async function pipesRead(): Promise<void> {
  await setImmediate()
  await setImmediate()
}

/** Some lead process groups of their own, as browsers do. */
function descendantsOf(pid: number): readonly number[] {
  const { stdout } = spawnSync('ps', ['-A', '-o', 'pid=', '-o', 'ppid='], { encoding: 'utf8' })
  const pairs = [...(stdout ?? '').matchAll(/(\d+) +(\d+)/g)]
  const childrenOf = Map.groupBy(pairs, ([, , parent]) => Number(parent))
  const found = [pid]
  for (const parent of found)
    found.push(...(childrenOf.get(parent) ?? []).map(([, id]) => Number(id)))
  return found.slice(1)
}

function kill(id: number): void {
  try {
    process.kill(id, 'SIGKILL')
  } catch {
    // It has ended already.
  }
}
