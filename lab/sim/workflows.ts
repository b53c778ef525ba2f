// Trees of jobs with steps, sleeps, retries and messages, while workers are killed and deployed and the
// keeper restarts. No wake-up may be lost or early, no step may run again after the handler has got its
// result, each run must see what the first saw, and a cancellation must reach all descendants.
// The queue also has a rate limit, an ordering key and a schedule.

import { sleep } from '@myelin/base'
import type { SeededRandom, Simulation } from '@myelin/testkit'
import type { JobStatus } from '../../features/jobs/src/backend.ts'
import type { RunningJob } from '../../features/jobs/src/handler.ts'
import { termsOf } from '../../features/jobs/src/job-order.ts'
import { newJobId } from '../../features/jobs/src/job-rules.ts'
import type { ManagedBackend } from '../../features/jobs/src/keeper/queue-operations.ts'
import { signMessage } from '../../features/jobs/src/steps/signed-message.ts'
import { decodeValue, encodeValue } from '../../features/jobs/src/values.ts'
import { type Fleet, leaseMs, queue, type WorkerProcess, withFleet } from './jobs/fleet.ts'
import { QueueRules } from './jobs/queue-rules.ts'
import { must, type Scenario, type ScenarioResult } from './scenario.ts'

const troubleMs = 90_000
const limitMs = 1_800_000
const napMs = 3000

export const workflowsScenario: Scenario = {
  name: 'workflows',
  describes: 'no wake-up of a job is lost, and no stored step runs again',
  seeds: 4,
  run: (seed) => withFleet(seed, (simulation, fleet) => new Trial(simulation, fleet).run()),
}

class Trial {
  readonly #simulation: Simulation
  readonly #fleet: Fleet
  readonly #random: SeededRandom
  readonly #rules: QueueRules
  readonly #workers: WorkerProcess[] = []
  /** What handlers have got, by job and name. */
  readonly #seen = new Map<string, unknown>()
  readonly #cancelled = new Set<string>()
  readonly #faults: string[] = []
  readonly #facts = { runs: 0, calls: 0, retries: 0, messages: 0, kills: 0, absences: 0 }
  /** These wait for the keeper, and run between the events. */
  readonly #due: ((backend: ManagedBackend) => unknown)[] = []

  constructor(simulation: Simulation, fleet: Fleet) {
    this.#simulation = simulation
    this.#fleet = fleet
    this.#rules = new QueueRules(simulation)
    this.#random = simulation.random('troubles')
  }

  async run(): Promise<ScenarioResult['facts']> {
    const [simulation, fleet] = [this.#simulation, this.#fleet]
    fleet.startKeeper()
    await this.#rules.start(fleet)
    simulation.schedule(troubleMs, () => this.#due.push((backend) => this.#stopSchedule(backend)))
    for (const at of [0, 1]) this.#startWorker(at)
    for (const depth of [0, 1, 2, 2])
      this.#within(troubleMs / 2, (backend) => this.#submit(backend, depth))
    for (let i = 0; i < 10; i += 1) this.#within(troubleMs, () => this.#replaceWorker(i % 2))
    for (let i = 0; i < 2; i += 1) this.#within(troubleMs, () => this.#leave())
    while (simulation.nowMs < limitMs && (simulation.nowMs < troubleMs || !fleet.isIdle)) {
      await fleet.step()
      while (fleet.backend !== undefined && this.#due.length > 0)
        await this.#due.shift()?.(fleet.backend)
    }
    const backend = fleet.backend as ManagedBackend
    const all = await backend.operations.list({
      queue,
      state: undefined,
      before: undefined,
      limit: 1000,
    })
    for (const job of this.#rules.judge(all)) await this.#judge(backend, job)
    must(this.#faults.length === 0, this.#faults.join('; '), simulation)
    return { ...this.#facts, jobs: all.length }
  }

  async #stopSchedule(backend: ManagedBackend): Promise<void> {
    if (!(await this.#rules.stop(backend))) this.#within(1000, (later) => this.#stopSchedule(later))
  }

  async #judge(backend: ManagedBackend, job: JobStatus): Promise<void> {
    const { id, state, parent = id, failures } = job
    if (this.#cancelled.has(parent) && state === 'cancelled') return void this.#cancelled.add(id)
    if (state !== 'done' || failures > 0) return void this.#faults.push(JSON.stringify(job))
    const { parts } = await backend.read({ id, from: { fence: 0, index: 0 } }, undefined)
    const found = parts.map((part) => decodeValue('part', part)).sort()
    const wanted = ['a', 'b'].flatMap((name) =>
      [0, 1].map((at) => `${this.#seen.get(`${id} ${name}`)}.${at}`),
    )
    if (found.join() !== wanted.sort().join()) this.#faults.push(`${id} has the parts ${found}`)
  }

  async #handle(job: RunningJob, { host }: WorkerProcess): Promise<number> {
    const [simulation, random] = [this.#simulation, this.#random]
    this.#rules.started(job)
    if (job.input === 'tick') return await job.sleep('nap', random.pick([0, 12_000])).then(() => 0)
    const saw = (name: string, value: unknown): void => {
      const key = `${job.id} ${name}`
      if ((this.#seen.get(key) ?? value) !== value) this.#faults.push(`${key} has changed`)
      this.#seen.set(key, value)
    }
    const callModel = async (name: string): Promise<number> => {
      if (this.#seen.has(`${job.id} ${name}`)) this.#faults.push(`${job.id} ${name} runs again`)
      if (random.chance(0.15) && ++this.#facts.retries) await job.retryAfter(2000)
      return ++this.#facts.calls
    }
    const talk = async (name: string): Promise<string> => {
      const talking = job.step(name, async function* () {
        const call = await callModel(name)
        for (const at of [0, 1])
          yield await sleep(host.clock, random.between(0, 2000), job.signal).then(
            () => `${call}.${at}`,
          )
        return call
      })
      saw(name, await talking)
      return name
    }
    simulation.trace.add(simulation.nowMs, 'run', `${job.id} at ${host.name}`, ++this.#facts.runs)
    const talks = [talk('a'), talk('b')]
    await Promise.all([...talks, Promise.race(talks).then((winner) => saw('race', winner))])
    // The answer comes before, while or after the job falls asleep.
    const askedMs = await job.step('ask', () => {
      this.#within(random.pick([1, 30, 8000]), (backend) => this.#answer(backend, job.id))
      return simulation.nowMs
    })
    const early = await job.receive('early', {
      type: 'answer',
      timeoutMs: job.input === 1 ? 4000 : undefined,
    })
    saw('answer', `${early === undefined} ${(early ?? (await job.receive('answer')))?.value}`)
    await job.sleep('nap', napMs)
    if (simulation.nowMs < askedMs + napMs) this.#faults.push(`${job.id} has woken early`)
    const depth = Number(job.input)
    const children = (depth === 0 ? [] : [undefined, 'key']).map((affinity, at) =>
      job.child<number>(`child ${at}`, queue, depth - 1, { affinity, attempts: 20 }),
    )
    if ((await Promise.all(children)).some((one) => one !== depth - 1))
      this.#faults.push(`${job.id} has a wrong result of a child`)
    return depth
  }

  async #submit(backend: ManagedBackend, depth: number): Promise<void> {
    const id = newJobId(this.#simulation.wallMs, this.#random)
    const orderingKey = this.#random.chance(0.6) ? this.#rules.keyFor(id) : undefined
    await backend.submit({
      ...termsOf(queue, depth, { attempts: 20, orderingKey }),
      id,
      keepMs: 2 * limitMs,
    })
    if (this.#random.chance(0.25)) this.#within(troubleMs / 2, (later) => this.#cancel(later, id))
  }

  async #cancel(backend: ManagedBackend, id: string): Promise<void> {
    this.#cancelled.add(id)
    await backend.cancel(id)
    const family = new Set([id])
    const all = await backend.operations.list({
      queue,
      state: undefined,
      before: undefined,
      limit: 1000,
    })
    for (const job of all.toReversed())
      if (family.has(job.parent ?? '') && family.add(job.id) && job.endedMs === undefined)
        this.#faults.push(`${job.id} has outlived its parent`)
  }

  async #answer(backend: ManagedBackend, id: string): Promise<void> {
    const content = { type: 'answer', value: encodeValue('message', ++this.#facts.messages) }
    const message = await signMessage(
      { id, task: await backend.task(id) },
      content,
      this.#fleet.signer,
    )
    if ((await backend.status(id)).endedMs === undefined) await backend.send(message)
  }

  #startWorker(at: number): void {
    const name = `worker-${at}-${this.#facts.kills}`
    this.#workers[at] = this.#fleet.startWorker(name, this.#random.pick([1, 4]), (job, process) =>
      this.#handle(job, process),
    )
  }

  #replaceWorker(at: number): void {
    const { worker, kill } = this.#workers[at] as WorkerProcess
    this.#facts.kills += 1
    if (this.#random.chance(0.5)) kill()
    else void worker.close(0).then(kill)
    this.#startWorker(at)
  }

  async #leave(): Promise<void> {
    this.#facts.absences += 1
    await this.#fleet.stopKeeper()
    this.#simulation.schedule(this.#random.pick([0.1, 1.5]) * leaseMs, () =>
      this.#fleet.startKeeper(),
    )
  }

  #within(delayMs: number, step: (backend: ManagedBackend) => unknown): void {
    this.#simulation.schedule(this.#random.between(0, delayMs), () => this.#due.push(step))
  }
}
