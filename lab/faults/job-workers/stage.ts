// One queue with a submitter in this process, which is also its keeper unless it has a broker, and
// with workers as processes. Tests and handlers tell each other things through files in its folder.

import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import type { Server } from '@myelin/fixtures/servers/servers'
import { createAgent, type Job, type NodeAgent, type QueueStatus } from '@myelin/node'
import { eventually, freePort, patientMs } from '@myelin/testkit'
import { type Place, WorkerProcess } from './worker-process.ts'

export type Kind = 'TypeScript' | 'Python' | 'command'

/** What a handler does before it returns the name of its worker. */
export type Input =
  | 'answer'
  | 'fail'
  | 'fail-once'
  | 'gate' // waits for the file `open`
  | 'crash' // does the same, and kills its worker
  | 'neighbour' // never ends in its first attempt
  | 'block' // blocks the event loop for a fifth of the lease
  | 'parent' // waits for a job of its own queue
  | 'save' // saves a checkpoint and never ends; the next attempt returns the checkpoint
  | 'step' // the same with a step, which has the name of the first worker
  | 'helper' // leaves a process behind
  | 'tool' // waits for a process in another group
  | 'hang' // keeps its thread until SIGUSR2

export interface StageOptions {
  readonly kind: Kind
  /** The folder into which `programs` and the command are bundled. */
  readonly bundle: string
  readonly broker: Server | undefined
  readonly leaseMs?: number | undefined
}

export interface WorkerOptions {
  readonly concurrency?: number
  readonly drainMs?: number
  readonly hasThreads?: boolean
  /** The agent comes from this bundle. The Python SDK and the commands of a handler stay current. */
  readonly released?: string
  /** The worker names no place, so that its agent keeps queues too. */
  readonly isKeeper?: boolean
}

type SubmitOptions = Parameters<NodeAgent['jobs']['submit']>[2]

export const programs: Readonly<Record<string, string>> = {
  'job-worker': 'lab/faults/job-workers/worker.ts',
  'job-enrol': 'lab/faults/job-workers/enrol.ts',
}

const here = import.meta.dirname
const run = promisify(execFile)
const withinMs = 60_000

export class Stage implements AsyncDisposable {
  readonly kind: Kind
  readonly broker: Server | undefined
  readonly leaseMs: number
  /** The address of the queues in the broker. */
  readonly at: string | undefined
  submitter!: NodeAgent
  readonly #bundle: string
  readonly #folder = mkdtempSync(join(tmpdir(), 'myelin-workers-'))
  readonly #keyFile = join(this.#folder, 'jobs.key')
  readonly #ids = new Map<string, string>()
  readonly #workers: { readonly name: string; readonly worker: WorkerProcess }[] = []
  #port: number | undefined

  constructor({ kind, bundle, broker, leaseMs = 30_000 }: StageOptions) {
    this.kind = kind
    this.broker = broker
    this.leaseMs = patientMs(leaseMs)
    this.at = broker && `${broker.url}/test${randomBytes(4).toString('hex')}`
    this.#bundle = bundle
    writeFileSync(this.#keyFile, randomBytes(32).toString('hex'), { mode: 0o600 })
  }

  /** Starts the submitter, also after it has closed. */
  async open(): Promise<this> {
    this.#port ??= await freePort()
    this.submitter = await createAgent({
      name: 'submitter',
      home: join(this.#folder, 'submitter'),
      listen: [`/ip4/127.0.0.1/tcp/${this.#port}`],
      jobs: { ...(this.at && { at: this.at }), keyFile: this.#keyFile, leaseMs: this.leaseMs },
    })
    return this
  }

  /** Returns the id of the agent with this name, whose home is made by the first call. */
  async enrol(name: string, released?: string): Promise<string> {
    const known = this.#ids.get(name)
    if (known !== undefined) return known
    const [home, invitation] = [
      join(this.#folder, name),
      await this.submitter.invite({ roles: ['member'] }),
    ]
    if (released === undefined) {
      await using agent = await createAgent({ name, home })
      await agent.join(invitation, { roles: ['member'] })
      this.#ids.set(name, agent.id)
    } else {
      const running = this.#run(name, [join(released, 'job-enrol.mjs')])
      running.child.stdin?.end(JSON.stringify({ name, home, invitation }))
      this.#ids.set(name, (await running).stdout.trim())
    }
    return await this.enrol(name)
  }

  /** Starts the worker with this name, unless it is running. */
  async start(name: string, options: WorkerOptions = {}): Promise<WorkerProcess> {
    const running = this.#workers.find((one) => one.name === name && one.worker.isRunning)
    if (running !== undefined) return running.worker
    await this.enrol(name, options.released)
    const worker = new WorkerProcess(this.#commandOf(name, options), this.#placeOf(name, options))
    this.#workers.push({ name, worker })
    return worker
  }

  /** Waits until the queue lists the worker, with the flag if one is given. */
  async listed(name: string, flag?: 'isFailing' | 'isDraining'): Promise<void> {
    const fits = (one: QueueStatus['workers'][number]) =>
      one.agent === this.#ids.get(name) && (flag === undefined || one[flag])
    const look = async () => (await this.submitter.jobs.queues())[0]?.workers.some(fits)
    await until(`the worker ${name} ${flag ?? ''}`, look)
  }

  submit(input: Input, options?: SubmitOptions): Promise<Job> {
    return this.submitter.jobs.submit('q', input, options)
  }

  /** Runs the command in the home of an agent, and returns its output. */
  async myelin(name: string, words: readonly string[], bundle = this.#bundle): Promise<string> {
    return (await this.#run(name, [join(bundle, 'main.mjs'), ...words])).stdout.trim()
  }

  /** Waits until the health of the worker's own agent says this. */
  async warns(name: string, pattern: RegExp): Promise<void> {
    const worker = await this.start(name)
    await until(`the warning ${pattern}`, async () => {
      if (this.kind !== 'TypeScript')
        return pattern.test(
          await this.myelin(name, ['status', '--json']).catch((end) => end.stdout),
        )
      worker.signal('SIGUSR2')
      return pattern.test(worker.output)
    })
  }

  /** How often handlers were called, for the name of a worker or the id of a job. */
  calls(word: string): number {
    return (this.read('calls') ?? '').split(/\s/).filter((one) => one === word).length
  }

  async begun({ id }: Job, count = 1): Promise<void> {
    await until(`call ${count} of the handler`, () => this.calls(id) >= count)
  }

  write(file: string): void {
    writeFileSync(join(this.#folder, file), '')
  }

  read(file: string): string | undefined {
    const path = join(this.#folder, file)
    return existsSync(path) ? readFileSync(path, 'utf8') : undefined
  }

  /** The last words of the workers, for a test that has failed. */
  get output(): string {
    return this.#workers
      .map(({ name, worker }) => `${name}: ${worker.output.slice(-800)}`)
      .join('\n')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#workers.map(({ worker }) => worker[Symbol.asyncDispose]()))
    await this.submitter.close({ drainMs: 0 })
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 })
  }

  #run(name: string, words: readonly string[]) {
    return run(process.execPath, words, {
      ...this.#placeOf(name, {}),
      timeout: patientMs(withinMs),
    })
  }

  #commandOf(name: string, options: WorkerOptions): readonly string[] {
    const { concurrency = 1, drainMs = 600_000, hasThreads, released = this.#bundle } = options
    const { MYELIN_HOME: home, MYELIN_JOBS__AT: at } = this.#placeOf(name, options).env
    const jobs = { at, keyFile: this.#keyFile, leaseMs: this.leaseMs }
    const terms = JSON.stringify({ name, home, jobs, concurrency, drainMs, hasThreads })
    const node = process.execPath
    if (this.kind === 'TypeScript') return [node, join(released, 'job-worker.mjs'), terms]
    if (this.kind === 'Python') return ['python3', join(here, 'worker.py'), terms]
    const work = ['work', 'q', '--concurrency', `${concurrency}`, '--drain-ms', `${drainMs}`]
    const handler = ['sh', join(here, 'handler.sh'), name, node, join(this.#bundle, 'main.mjs')]
    return [node, join(released, 'main.mjs'), ...work, '--', ...handler]
  }

  #placeOf(name: string, { released = this.#bundle, isKeeper }: WorkerOptions): Place {
    const env = {
      PATH: process.env.PATH,
      HOME: this.#folder,
      NODE_COMPILE_CACHE: join(this.#bundle, 'cache'),
      PYTHONPYCACHEPREFIX: join(this.#bundle, 'cache'),
      PYTHONPATH: resolve(here, '../../../sdks/python/src'),
      MYELIN_COMMAND: `"${process.execPath}" "${join(released, 'main.mjs')}"`,
      MYELIN_HOME: join(this.#folder, name),
      MYELIN_JOBS__AT: isKeeper ? undefined : (this.at ?? this.submitter.id),
      MYELIN_JOBS__KEY_FILE: this.#keyFile,
      MYELIN_JOBS__LEASE_MS: `${this.leaseMs}`,
    }
    return { cwd: this.#folder, env }
  }
}

export function until(what: string, look: () => unknown): Promise<unknown> {
  return eventually(look, { what, withinMs, everyMs: 100 })
}

export function resultOf(job: Job): Promise<unknown> {
  return job.result({ timeoutMs: patientMs(withinMs) })
}
