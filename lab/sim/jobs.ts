// Jobs with a broken worker, jobs that crash their workers, rolling deploys and an absent keeper. A
// supervisor starts each worker again, so a sound one always exists. No sound job may die, every bad
// job must end, and a job with one attempt must not run twice.

import { sleep } from '@myelin/base'
import type { SeededRandom, Simulation } from '@myelin/testkit'
import { isEnd, type JobOrder, type JobStatus } from '../../features/jobs/src/backend.ts'
import type { RunningJob } from '../../features/jobs/src/handler.ts'
import { laneOf, newJobId } from '../../features/jobs/src/job-rules.ts'
import { encodeValue } from '../../features/jobs/src/values.ts'
import { type Fleet, leaseMs, queue, type WorkerProcess, withFleet } from './jobs/fleet.ts'
import { must, type Scenario, type ScenarioResult } from './scenario.ts'

const kinds = ['short', 'short', 'short', 'short', 'long', 'once', 'throws', 'crashes'] as const
/** Jobs arrive and troubles begin for so long. Everything must have ended after the limit. */
const troubleMs = 240_000
const limitMs = 4 * 3_600_000

interface Task {
  readonly kind: (typeof kinds)[number]
  readonly stepMs: number
  readonly saves: boolean
}

export const jobsScenario: Scenario = {
  name: 'jobs',
  describes: 'no sound job dies of a broken worker, a neighbour, a deploy or an absent keeper',
  seeds: 6,
  run: (seed) => withFleet(seed, (simulation, fleet) => new Trial(simulation, fleet).run()),
}

class Trial {
  readonly #simulation: Simulation
  readonly #fleet: Fleet
  readonly #random: SeededRandom
  readonly #jobs = new Map<string, { readonly task: Task; runs: number }>()
  readonly #facts = { crashes: 0, deploys: 0, absences: 0, brokenRuns: 0, keptResults: 0 }
  /** The current process of each sound worker. */
  readonly #sound: WorkerProcess[] = []
  /** What waits for the disk runs between the events. */
  readonly #due: (() => unknown)[] = []
  #started = 0

  constructor(simulation: Simulation, fleet: Fleet) {
    this.#simulation = simulation
    this.#fleet = fleet
    this.#random = simulation.random('troubles')
  }

  async run(): Promise<ScenarioResult['facts']> {
    const [simulation, fleet, random] = [this.#simulation, this.#fleet, this.#random]
    fleet.startKeeper()
    for (let at = random.between(0, 2); at >= 0; at -= 1) this.#startSound(at)
    fleet.startWorker('broken', random.pick([1, 4, 16]), (job) => {
      this.#noteRun(job, 'broken')
      this.#facts.brokenRuns += 1
      throw new Error('wrong API key')
    })
    const sometime = (times: number, step: () => unknown) => {
      for (let i = 0; i < times; i += 1) this.#after(random.between(100, troubleMs), step)
    }
    this.#after(100, () => this.#submit())
    sometime(3, () => this.#submit())
    sometime(8, () => this.#deploy())
    sometime(2, () => this.#leave())
    while (simulation.nowMs < limitMs && !this.#isOver()) {
      await fleet.step()
      for (const step of this.#due.splice(0)) await step()
    }
    const all = { queue, state: undefined, before: undefined, limit: 1000 }
    const statuses = (await fleet.backend?.operations.list(all)) ?? []
    must(statuses.length === this.#jobs.size, 'a job is missing', simulation)
    for (const status of statuses) this.#judge(status)
    const handovers = statuses.reduce((sum, one) => sum + one.handovers, 0)
    return { ...this.#facts, jobs: statuses.length, handovers }
  }

  #judge(status: JobStatus): void {
    const { task, runs } = this.#jobs.get(status.id) as { task: Task; runs: number }
    const isBad = task.kind === 'throws' || task.kind === 'crashes'
    const isRight =
      task.kind === 'once'
        ? runs <= 1 && isEnd(status.state)
        : status.state === (isBad ? 'dead' : 'done')
    must(isRight, `after ${runs} runs: ${JSON.stringify({ ...task, ...status })}`, this.#simulation)
  }

  #isOver(): boolean {
    return this.#simulation.nowMs > troubleMs && this.#fleet.isIdle
  }

  #after(delayMs: number, step: () => unknown): void {
    this.#simulation.schedule(delayMs, () => this.#due.push(step))
  }

  async #submit(): Promise<void> {
    const { backend } = this.#fleet
    if (backend === undefined) return
    const orders = Array.from({ length: this.#random.between(1, 10) }, () => this.#newOrder())
    await Promise.all(orders.map((order) => backend.submit(order)))
  }

  #newOrder(): JobOrder {
    const random = this.#random
    const id = newJobId(this.#simulation.wallMs, random)
    const task = {
      kind: random.pick(kinds),
      stepMs: random.pick([0, 300, 4000, 15_000]),
      saves: random.chance(0.5),
    }
    this.#jobs.set(id, { task, runs: 0 })
    return {
      id,
      queue,
      input: encodeValue('input', task),
      priority: 0,
      delayMs: 0,
      attempts: task.kind === 'once' ? 1 : random.pick([2, 3, 5]),
      backoffMs: random.pick([0, 100, 1000]),
      timeLimitMs: random.pick([undefined, 100_000]),
      keepMs: 2 * limitMs,
      lane: laneOf(random.pick([undefined, id])),
      idempotencyKey: undefined,
      trace: undefined,
    }
  }

  #startSound(at: number, name = `sound-${++this.#started}`): void {
    const random = this.#random
    this.#sound[at] = this.#fleet.startWorker(
      name,
      random.pick([1, 4, 8]),
      async (job, process) => {
        this.#noteRun(job, name)
        const { kind, stepMs, saves } = job.input as Task
        const first = kind === 'long' ? Number(job.checkpoint ?? 0) : 0
        for (let step = first; step < (kind === 'long' ? 6 : 1); step += 1) {
          if (stepMs > 0) await sleep(process.host.clock, stepMs, job.signal)
          if (saves) await job.save(step + 1)
        }
        if (kind === 'throws') throw new Error('a bad input')
        if (kind !== 'crashes' || !process.host.isUp) return
        this.#note('crashes', name)
        process.kill()
        // A worker with a home comes back as the same agent.
        const next = random.pick([name, undefined])
        this.#after(
          random.between(100, 5000),
          () => this.#sound[at] === process && this.#startSound(at, next),
        )
      },
    )
  }

  /** The new worker starts before or after the old one has gone. */
  #deploy(): void {
    const random = this.#random
    const at = random.between(0, this.#sound.length - 1)
    const old = this.#sound[at] as WorkerProcess
    this.#note('deploys', old.host.name)
    void old.worker.close(random.pick([0, 10_000, 60_000])).then(old.kill)
    this.#after(random.pick([0, 3000]), () => this.#sound[at] === old && this.#startSound(at))
  }

  async #leave(): Promise<void> {
    if (this.#fleet.backend === undefined) return
    this.#note('absences', 'keeper')
    await this.#fleet.stopKeeper()
    this.#after(this.#random.pick([0.1, 1.5, 3]) * leaseMs, () => {
      for (const { worker } of this.#sound) this.#facts.keptResults += worker.keptResults
      this.#fleet.startKeeper()
    })
  }

  #noteRun({ id, attempt }: RunningJob, worker: string): void {
    ;(this.#jobs.get(id) as { runs: number }).runs += 1
    this.#simulation.trace.add(this.#simulation.nowMs, 'run', `${id} at ${worker}`, attempt)
  }

  #note(fact: 'crashes' | 'deploys' | 'absences', name: string): void {
    this.#facts[fact] += 1
    this.#simulation.trace.add(this.#simulation.nowMs, fact, name, 0)
  }
}
