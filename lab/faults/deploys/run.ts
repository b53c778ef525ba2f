// The course of a run: an approver that leaves, three deploys and a reboot under load, and the end of all orders.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { eventually } from '@myelin/testkit'
import type { AttachedAgent, CommonAgent, JobStatus } from 'myelin'
import type { EndedOrder } from './checks.ts'
import { Customers, type Order } from './customers.ts'
import { readCharges } from './records.ts'
import type { Release } from './releases.ts'
import type { Deployment, Site } from './site.ts'

/** How long each release runs alone. */
const calmMs = 8000
const orderEveryMs = 400
/** The orders of the approver that leaves. They are due one after the other, until after the reboot. */
const early = { orders: 20, everyMs: 5000 }
/** Other orders sleep after their charge for up to this time, so each deploy meets some. */
const deliveryMsMax = 20_000

export interface Outcome {
  readonly orders: readonly EndedOrder[]
  /** All jobs, also the children. */
  readonly jobs: readonly JobStatus[]
  readonly rebootMs: number
  readonly repeatedCalls: number
  /** Of the approver that has left, the orders that a later release has ended. */
  readonly takenOver: number
  /** The jobs that have waited because the renamed step does not fit their journal. */
  readonly stopped: number
}

export class Run {
  readonly #site: Site
  readonly #front: AttachedAgent
  readonly #say: (text: string) => void
  readonly #customers = new Customers()
  /** The releases whose workflow worker is running, the newest last. */
  #deployed: Deployment[] = []
  #stops = 0

  constructor(site: Site, front: AttachedAgent, say: (text: string) => void) {
    this.#site = site
    this.#front = front
    this.#say = say
  }

  async play([first, ...later]: readonly [Release, ...Release[]]): Promise<Outcome> {
    const next = later.map((release, at) => this.#site.prepare(at + 2, release))
    await this.#deploy(this.#site.prepare(1, first))
    let stopped = 0
    const approved = await this.#approveAndLeave()
    const firstKey = (await (await this.#job(approved[0])).status()).worker

    const loading = new AbortController()
    const reviewing = new AbortController()
    try {
      const load = this.#load(loading.signal)
      const reviews = this.#review(approved, reviewing.signal)
      const course = async (): Promise<number> => {
        for (const [at, deployment] of next.entries()) {
          await this.#deploy(deployment)
          this.#say(`release ${at + 2} runs, with ${later[at]?.change}`)
          await this.#front.jobs.resume('research')
          await setTimeout(calmMs)
        }
        const rebootMs = await this.#reboot()
        await setTimeout(calmMs)
        loading.abort()
        await load
        stopped = await this.#rollBack(next[0] as Deployment)
        await this.#waitForEnds()
        reviewing.abort()
        return rebootMs
      }
      const [rebootMs] = await Promise.all([course(), load, reviews])
      const jobs = await this.#list()
      const isTakenOver = ({ id, worker, state }: JobStatus): boolean =>
        state === 'done' && worker !== firstKey && approved.some((order) => order.id === id)
      const orders = await this.#readOrders()
      const { repeatedCalls } = this.#customers
      const takenOver = jobs.filter(isTakenOver).length
      return { orders, jobs, rebootMs, repeatedCalls, takenOver, stopped }
    } finally {
      loading.abort()
      reviewing.abort()
    }
  }

  /** Starts the new release, and then stops the one before, but for a worker that older jobs still need. */
  async #deploy(fresh: Deployment): Promise<void> {
    const { service, agent, worker, notes } = fresh
    const queues = await this.#front.jobs.queues()
    const known = queues.flatMap(({ workers }) => workers.map((one) => one.agent))
    for (const program of [agent, service, worker, notes]) program.start()
    await Promise.all([service.printed(/listening/), worker.printed(/working/)])
    const old = this.#deployed.at(-1)
    this.#deployed.push(fresh)
    if (old === undefined) return

    const isServing = async (): Promise<boolean> =>
      (await this.#front.jobs.queues()).every(({ workers }) =>
        workers.some((one) => !known.includes(one.agent)),
      )
    await eventually(isServing, { what: 'a new key in each queue', everyMs: 200 })
    await Promise.all([old.service.stop(), old.notes.stop()])
    if (old.version !== fresh.version) return
    // During the first deploy, the queue is paused.
    if (this.#stops > 0) await this.#nextCharge(old)
    const isAgentFirst = this.#stops++ % 2 === 0
    for (const program of isAgentFirst ? [old.agent, old.worker] : [old.worker, old.agent])
      await program.stop()
    this.#deployed = this.#deployed.filter((one) => one !== old)
  }

  /**
   * An agent outside answers the first orders, and is gone before any later worker has a key. The first release takes
   * half of these answers. The queue is paused for the others, so that a later release is the first to see them.
   */
  async #approveAndLeave(): Promise<readonly Order[]> {
    const { createAgent, inMesh } = await this.#site.library()
    const keyFile = this.#site.path('mesh.key')
    writeFileSync(keyFile, this.#site.myelin('mesh', 'key'), { mode: 0o600 })
    await using approver = await createAgent({ ...inMesh, mesh: { ...inMesh.mesh, keyFile } })
    await approver.network.discovery.whenPeer('front')

    const orders: Order[] = []
    for (let at = early.orders; at > 0; at -= 1)
      orders.push(await this.#customers.order(at * early.everyMs))
    for (const order of orders) {
      const job = await this.#job(order)
      await eventually(async () => (await job.waits()).length, { what: 'a review', everyMs: 100 })
    }
    const taken = orders.filter((_, at) => at % 2 === 0)
    for (const order of taken) await this.#answer(approver, order)
    for (const order of taken.filter(({ choice }) => choice === 'approve')) {
      const job = await this.#job(order)
      const isCharged = async (): Promise<boolean> =>
        (await job.history()).some(({ name, state }) => name === 'charge' && state === 'done')
      await eventually(isCharged, { what: 'a charge', everyMs: 100 })
    }
    await this.#front.jobs.pause('research')
    for (const order of orders) if (!taken.includes(order)) await this.#answer(approver, order)
    this.#say(`the approver has answered ${orders.length} orders, and leaves`)
    return orders
  }

  async #answer(agent: CommonAgent, { id, choice }: Order): Promise<void> {
    const job = await agent.jobs.get(id, agent === this.#front ? {} : { at: this.#front.id })
    for (const wait of await job.waits()) if (wait.name === 'review') await job.answer(wait, choice)
  }

  async #load(signal: AbortSignal): Promise<void> {
    const sent: Promise<unknown>[] = []
    let failure: unknown
    for (let at = 0; !signal.aborted && failure === undefined; at += 1) {
      const order = this.#customers.order((at % 11) * (deliveryMsMax / 10))
      sent.push(order.catch((error) => (failure ??= error)))
      await setTimeout(orderEveryMs)
    }
    await Promise.all(sent)
    if (failure !== undefined) throw failure
  }

  /** A person at the front reviews all other orders. */
  async #review(answered: readonly Order[], signal: AbortSignal): Promise<void> {
    const done = new Set(answered.map(({ id }) => id))
    while (!signal.aborted) {
      try {
        for (const { id, sleep } of await this.#list({ queue: 'research', state: 'delayed' })) {
          const order = this.#customers.orders.find((one) => one.id === id)
          if (order === undefined || done.has(id) || !sleep?.messages.includes('review')) continue
          await this.#answer(this.#front, order)
          done.add(id)
        }
      } catch (error) {
        if ((error as { code?: string }).code !== 'JOB_UNREACHABLE') throw error
      }
      await setTimeout(500)
    }
  }

  /** Kills all processes of both machines in the middle of a charge, and starts the programs before their agents. */
  async #reboot(): Promise<number> {
    const { keeper } = this.#site
    const agents = [keeper, ...this.#deployed.map(({ agent }) => agent)]
    const newest = this.#deployed.at(-1)
    assert.ok(newest !== undefined)
    const programs = [newest.service, newest.notes, ...this.#deployed.map(({ worker }) => worker)]
    const all = [...agents, ...programs]
    for (const { name, isRunning } of all) assert.ok(isRunning, `${name} has ended by itself`)

    await this.#nextCharge(newest)
    await Promise.all(all.map((program) => program.kill()))
    const rebootMs = Date.now()
    this.#say(`${all.length} processes are killed`)
    for (const program of programs) program.start()
    await setTimeout(4000)
    for (const agent of agents) agent.start()
    await newest.service.printed(/listening/)
    this.#say('both machines are back')
    return rebootMs
  }

  async #nextCharge({ folder }: Deployment): Promise<void> {
    const count = (): number =>
      readCharges(this.#site.charges).filter((charge) => charge.folder === folder).length
    const before = count()
    await eventually(() => count() > before, { what: `a charge from ${folder}`, everyMs: 10 })
  }

  /** When the newest code has ended all jobs that it fits, an earlier release takes the rest. Resolves with their number. */
  async #rollBack(earlier: Deployment): Promise<number> {
    if (earlier.worker.isRunning) return 0
    const isStopped = async ({ id, error }: JobStatus): Promise<boolean> =>
      error?.startsWith('its code has changed') === true &&
      (await (await this.#front.jobs.get(id)).history()).some(({ name }) => name === 'charge')
    const onlyStopped = async (): Promise<readonly JobStatus[] | false> => {
      const jobs = await this.#list({ queue: 'research' })
      const open = jobs.filter(({ endedMs }) => endedMs === undefined)
      return (await Promise.all(open.map(isStopped))).every(Boolean) && open
    }
    const terms = { what: 'all jobs that fit', withinMs: 120_000, everyMs: 1000 }
    const { length } = await eventually(onlyStopped, terms)
    for (const { worker } of this.#deployed) await worker.stop()
    for (const program of [earlier.agent, earlier.worker]) program.start()
    this.#say(`${length} jobs wait for code that fits, so an earlier worker runs again`)
    return length
  }

  /** Returns at the time limit too, so that the checks can name the orders that have not ended. */
  async #waitForEnds(): Promise<void> {
    const haveEnded = async (): Promise<boolean> =>
      (await this.#list({ queue: 'research' })).every(({ endedMs }) => endedMs !== undefined)
    await eventually(haveEnded, { what: 'all orders', withinMs: 90_000, everyMs: 1000 }).then(
      () => this.#say('all orders have ended'),
      (error: Error) => this.#say(error.message),
    )
  }

  async #readOrders(): Promise<EndedOrder[]> {
    const ended: EndedOrder[] = []
    for (const order of this.#customers.orders) {
      const history = await (await this.#job(order)).history()
      const notesEndedMs = history.flatMap(({ kind, endedMs }) =>
        kind === 'child' ? (endedMs ?? []) : [],
      )
      ended.push({ ...order, notesEndedMs, reply: await this.#customers.read(order) })
    }
    return ended
  }

  #job(order: Order | undefined): ReturnType<AttachedAgent['jobs']['get']> {
    assert.ok(order !== undefined)
    return this.#front.jobs.get(order.id)
  }

  async #list(filter: { queue?: string; state?: 'delayed' } = {}): Promise<JobStatus[]> {
    const jobs: JobStatus[] = []
    for (let before = {}; ; before = { before: jobs.at(-1)?.id }) {
      const page = await this.#front.jobs.list({ ...filter, ...before, limit: 200 })
      if (page.length === 0) return jobs
      jobs.push(...page)
    }
  }
}
