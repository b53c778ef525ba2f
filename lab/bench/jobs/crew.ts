// The processes that a job passes. All keep their files on the disk of the temporary folder.

import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Child } from '../../child.ts'
import { processorUsOf } from '../peers/processor-time.ts'
import { temporaryFolder } from '../peers/temporary.ts'
import { startJetStream } from '../rivals/jetstream.ts'
import { startPostgres } from '../rivals/postgres.ts'
import { startRedis } from '../rivals/redis.ts'
import type { Rival, Start } from './party.ts'

export interface Turn {
  readonly count: number
  readonly perSecond: number
  readonly medianMs: number
}

/** Where the queue is: in the submitter, in a third agent, or in a broker. */
export type Place = 'submitter' | 'third' | 'Redis' | 'NATS'

export class Crew implements AsyncDisposable {
  submitter!: Child
  worker!: Child
  #keeper: Child | undefined
  #jobs: Start['jobs']
  readonly #pids: number[] = []
  readonly #open = new AsyncDisposableStack()

  static myelin(queue: Place): Promise<Crew> {
    return Crew.#build(async (crew) => {
      if (queue === 'Redis' || queue === 'NATS') {
        const keyFile = join(temporaryFolder(), 'jobs.key')
        writeFileSync(keyFile, randomBytes(32).toString('hex'), { mode: 0o600 })
        const address = await crew.#broker(queue === 'Redis' ? startRedis : startJetStream)
        crew.#jobs = { at: queue === 'Redis' ? address : `nats://${address}`, keyFile }
      }
      if (queue === 'third') crew.#keeper = await crew.#agent()
      crew.submitter = await crew.#agent()
      crew.#keeper ??= crew.submitter
      crew.worker = await crew.addWorker()
    })
  }

  static rival(rival: Rival): Promise<Crew> {
    return Crew.#build(async (crew) => {
      const address = await crew.#broker(rival === 'bullmq' ? startRedis : startJetStream)
      crew.worker = await crew.#party()
      crew.submitter = await crew.#party()
      await crew.worker.ask('rivalWork', { rival, address })
      await crew.submitter.ask('rivalSubmit', { rival, address })
    })
  }

  /** One agent submits, keeps and works. */
  static solo(): Promise<Crew> {
    return Crew.#build(async (crew) => {
      crew.submitter = await crew.addWorker()
    })
  }

  static dbos(): Promise<Crew> {
    return Crew.#build(async (crew) => {
      const address = await crew.#broker(startPostgres)
      crew.submitter = await crew.#party()
      await crew.submitter.ask('dbos', address)
    })
  }

  static async #build(build: (crew: Crew) => Promise<void>): Promise<Crew> {
    await using undo = new AsyncDisposableStack()
    const crew = undo.use(new Crew())
    await build(crew)
    undo.move()
    return crew
  }

  /** The processor time of all processes so far. */
  get usedUs(): number {
    return this.#pids.reduce((sum, pid) => sum + processorUsOf(pid), 0)
  }

  async addWorker(): Promise<Child> {
    const worker = await this.#agent()
    await worker.ask('work')
    return worker
  }

  /** With the processor time of all processes for one job, in µs. */
  async jobs(flying: number, turnMs: number): Promise<Turn & { readonly costUs: number }> {
    const beforeUs = this.usedUs
    const turn = await this.submitter.ask<Turn>('jobs', { flying, turnMs })
    return { ...turn, costUs: (this.usedUs - beforeUs) / turn.count }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#open.disposeAsync()
  }

  async #broker(start: typeof startRedis): Promise<string> {
    const { address, pid, stop } = await start(temporaryFolder())
    this.#open.defer(stop)
    this.#pids.push(pid)
    return address
  }

  async #agent(): Promise<Child> {
    const party = await this.#party()
    const token = await this.#keeper?.ask<string>('invite')
    const namesKeeper = this.#keeper !== this.submitter
    await party.ask('start', {
      home: join(temporaryFolder(), 'home'),
      token,
      namesKeeper,
      jobs: this.#jobs,
    } satisfies Start)
    return party
  }

  async #party(): Promise<Child> {
    const party = this.#open.use(await Child.start(join(import.meta.dirname, 'party.ts')))
    this.#pids.push(await party.ask<number>('pid'))
    return party
  }
}
