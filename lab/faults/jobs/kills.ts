// The course of a trial. Jobs are let go in step with the kills, so that each kill meets running ones.

import { setTimeout as sleep } from 'node:timers/promises'
import { describeError } from '@myelin/base'
import { patientMs, type SeededRandom } from '@myelin/testkit'
import type { Attempt, Ledger } from './ledger.ts'
import { inputOf, nowMs } from './scene.ts'
import type { Mortal, MortalActor } from './stage.ts'

export interface KillsParts {
  readonly actors: readonly MortalActor[]
  readonly broker: Mortal | undefined
  readonly ledger: Ledger
  readonly random: SeededRandom
  readonly leaseMs: number
  release(upTo: number): void
  tell(line: string): void
}

/** The trial waits while so many jobs have not ended. */
const backlogMax = 150
/** Of so many kills, the first is a worker's with nothing else wrong. A freeze follows these others. */
const cycle = 20
const freezesAfter = [1, 7, 13]
/** Before this kill, a worker is frozen with nothing else wrong. */
const raceBefore = 1
const stallMs = patientMs(60_000)
/** How long a kill waits for a running job. */
const aimMs = 8000
/** For 5 s after a broker is back, no worker counts as lost. */
const brokerGraceMs = 8000
const downMsMax = 500

export class Kills {
  /** By role. The broker is a keeper. */
  readonly counts = { worker: 0, submitter: 0, keeper: 0, auditor: 0 }
  /** For each job of a worker that was killed with nothing else wrong: the time until it ran elsewhere. */
  readonly takeoversMs: number[] = []
  timedKills = 0
  /** Those at which a handler was running. */
  hits = 0
  freezes = 0
  readonly #parts: KillsParts
  readonly #workers: readonly MortalActor[]
  readonly #mortals: readonly Mortal[]
  #released = 0
  #calmMs = 0
  #thawed: Promise<void> = Promise.resolve()

  constructor(parts: KillsParts) {
    const { actors, broker } = parts
    this.#parts = parts
    this.#workers = actors.filter(({ role }) => role === 'worker')
    this.#mortals = [
      ...actors.filter(({ role }) => role !== 'auditor'),
      ...(broker ? [broker] : []),
    ]
  }

  /** Rejects if a process ends by itself, or the jobs stand still. */
  async play(jobs: number, kills: number): Promise<void> {
    const { ledger, actors, tell } = this.#parts
    const byRole = [...Map.groupBy(this.#mortals, ({ role }) => role).values()]
    for (const mortal of this.#mortals) if (mortal.state === 'down') void mortal.start()
    await this.#allUp()
    for (let kill = 0; kill < kills; kill += 1) {
      const release = () => this.#release(Math.ceil((jobs * (kill + 1)) / kills))
      if (kill % cycle === raceBefore) await this.#race(Math.ceil((jobs * (kill + 0.5)) / kills))
      if (kill % cycle === 0) await this.#timeTakeover(release)
      else {
        await this.#backlog(backlogMax)
        const group = byRole[kill % byRole.length] as readonly Mortal[]
        await this.#killOneOf(group, release, { freezes: freezesAfter.includes(kill % cycle) })
      }
      if ((kill + 1) % 20 === 0) tell(`${kill + 1} kills, ${ledger.ended.size} jobs have ended`)
    }
    this.#release(jobs)
    await this.#thawed
    await this.#backlog(0)
    // The auditor reads what the disks have.
    await this.#allUp()
    for (const mortal of this.#mortals) await mortal.kill()
    for (const mortal of this.#mortals) if (mortal.role !== 'worker') void mortal.start()
    const auditor = actors.find(({ role }) => role === 'auditor') as MortalActor
    void auditor.start()
    await this.#until('the auditor', () => auditor.state === 'up')
  }

  async #killOneOf(
    group: readonly Mortal[],
    release: () => void,
    { freezes }: { freezes: boolean },
  ) {
    const { random } = this.#parts
    const up = () => group.filter(({ state }) => state === 'up')
    await this.#until('a start', () => up().length > 0)
    const victim = random.pick(up())
    release()
    await this.#aim(victim.role === 'worker' ? [victim] : this.#workers)
    await this.#kill(victim)
    void victim.start(random.between(0, downMsMax))
    if (freezes) this.#freeze()
  }

  async #timeTakeover(release: () => void): Promise<void> {
    const { ledger, random } = this.#parts
    await this.#calm()
    release()
    await this.#aim(this.#workers)
    const busy = this.#workers.filter(({ name }) => ledger.runningAt(name).length > 0)
    const victim = random.pick(busy.length > 0 ? busy : this.#workers)
    const killedMs = nowMs()
    await this.#kill(victim)
    const cut = ledger.runningAt(victim.name)
    const isOver = (one: Attempt) =>
      ledger.successorOf(one) !== undefined || ledger.ended.has(one.id)
    // The end of a job that its submitter has never heard of is not seen.
    const known = cut.filter(({ id }) => ledger.confirmed.has(id))
    await this.#until('the jobs of a killed worker', () => known.every(isOver))
    const times = cut.map((one) => (ledger.successorOf(one)?.begunMs ?? 0) - killedMs)
    this.takeoversMs.push(...times.filter((ms) => ms > 0))
    this.timedKills += 1
    void victim.start()
  }

  async #calm(): Promise<void> {
    await this.#thawed
    await this.#allUp()
    await this.#backlog(backlogMax / 10)
    await sleep(Math.max(0, this.#calmMs - nowMs()))
  }

  /** Freezes a worker in a slow job, so that its stale result arrives while the next attempt still runs. */
  async #race(upTo: number): Promise<void> {
    const { ledger, leaseMs } = this.#parts
    const isSlow = ({ id }: Attempt) => inputOf(ledger.confirmed.get(id) ?? 0).kind === 'slow'
    const hasSlow = ({ name }: Mortal) => ledger.runningAt(name).some(isSlow)
    await this.#calm()
    await this.#wait(() => !this.#workers.some(hasSlow), leaseMs)
    this.#release(upTo)
    await this.#wait(() => this.#workers.some(hasSlow), leaseMs)
    this.#freeze(isSlow)
    await this.#thawed
    await this.#wait(() => !this.#workers.some(hasSlow), leaseMs)
  }

  /** Stops a worker until one of its jobs runs elsewhere, so that the two attempts race. */
  #freeze(counts: (attempt: Attempt) => boolean = () => true): void {
    const { ledger, leaseMs } = this.#parts
    const attemptsAt = ({ name }: Mortal) => ledger.runningAt(name).filter(counts)
    const loadOf = (one: Mortal) => attemptsAt(one).length
    const up = this.#workers.filter(({ state }) => state === 'up')
    const [worker] = up.sort((a, b) => loadOf(b) - loadOf(a))
    if (worker === undefined || this.#workers.some(({ state }) => state === 'frozen')) return
    worker.state = 'frozen'
    worker.process.signal('SIGSTOP')
    this.freezes += 1
    const thaw = async () => {
      await sleep(leaseMs / 2)
      const isOvertaken = () => attemptsAt(worker).some((one) => ledger.successorOf(one))
      await this.#wait(isOvertaken, 2 * leaseMs)
      worker.process.signal('SIGCONT')
      worker.state = 'up'
    }
    this.#thawed = thaw()
  }

  async #aim(workers: readonly Mortal[]): Promise<void> {
    await this.#wait(() => this.#isBusy(workers), aimMs)
    await sleep(this.#parts.random.between(0, 300))
  }

  #isBusy(workers: readonly Mortal[]): boolean {
    return workers.some(
      ({ name, state }) => state === 'up' && this.#parts.ledger.runningAt(name).length > 0,
    )
  }

  async #kill(victim: Mortal): Promise<void> {
    this.#parts.ledger.catchUp()
    if (this.#isBusy(victim.role === 'worker' ? [victim] : this.#workers)) this.hits += 1
    this.counts[victim.role] += 1
    if (victim === this.#parts.broker) this.#calmMs = nowMs() + brokerGraceMs
    // Chance alone rarely hits the moment between a commit and its answers.
    const actor = this.#parts.actors.find((one) => one === victim)
    if (this.#parts.random.chance(0.7)) await actor?.writing()
    await victim.kill()
    this.#parts.ledger.catchUp()
  }

  #release(upTo: number): void {
    this.#released = upTo
    this.#parts.release(upTo)
  }

  #allUp(): Promise<void> {
    return this.#until('all starts', () => this.#mortals.every(({ state }) => state === 'up'))
  }

  #backlog(max: number): Promise<void> {
    const { ended } = this.#parts.ledger
    return this.#until('the jobs', () => this.#released - ended.size <= max)
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    const { actors, broker, ledger } = this.#parts
    const trouble = () => {
      const ended = actors.find(({ process }) => process.exitCode !== undefined)
      if (ended !== undefined) return `${ended.name} has ended by itself`
      if (broker?.failure !== undefined) return describeError(broker.failure)
      return ledger.faults.length > 0 ? 'the trial ends at its first fault' : undefined
    }
    // A busy machine may take any time, as long as the logs grow.
    let isInTime = false
    for (let taken = -1; !isInTime && taken < ledger.taken; ) {
      taken = ledger.taken
      isInTime = await this.#wait(() => trouble() !== undefined || holds(), stallMs)
    }
    const reason = isInTime ? trouble() : `the trial has waited in vain for ${what}`
    if (reason !== undefined) throw new Error(reason)
  }

  async #wait(holds: () => boolean, withinMs: number): Promise<boolean> {
    for (const untilMs = nowMs() + withinMs; nowMs() < untilMs; await sleep(20)) {
      this.#parts.ledger.catchUp()
      if (holds()) return true
    }
    return false
  }
}
