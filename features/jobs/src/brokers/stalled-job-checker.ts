// Takes back the jobs of lost workers. The registrations form a ring, and each agent watches a few of them.
// Two agents that do the same do no harm.

import type { Failure } from '../attempt-rules.ts'
import { hasCode } from '../errors.ts'
import { workerKey } from '../worker-choice.ts'
import { workerFlag } from './flags.ts'
import { absenceMs, neighboursCount } from './limits.ts'
import type { RecordStore } from './record-store.ts'
import type { Registration, WorkerRegistry } from './worker-registry.ts'

/** The registrations to watch, in the order in which they follow their watcher. */
export type Ring = readonly string[]

export class StalledJobChecker {
  readonly #records: RecordStore
  readonly #registry: WorkerRegistry
  /** Since when registrations have been seen without a connection or a lease. */
  readonly #absent = new Map<string, number>()

  constructor(records: RecordStore, registry: WorkerRegistry) {
    this.#records = records
    this.#registry = registry
  }

  /** Whether a neighbour had jobs when its heartbeat was last read. */
  isBusy(ring: Ring): boolean {
    return this.#neighbours([ring]).some(
      (name) => this.#registry.lastHeartbeat(name)?.running !== 0,
    )
  }

  /** Reads the heartbeats of the neighbours, and of those behind any that is absent. */
  async check(rings: readonly Ring[]): Promise<void> {
    const checked = new Set<string>()
    for (;;) {
      const names = this.#neighbours(rings).filter((name) => !checked.has(name))
      if (names.length === 0) return
      for (const name of names) checked.add(name)
      await this.#judge(names)
    }
  }

  /** Asks only whether the neighbours are connected, and checks them if one may be lost. */
  async probe(rings: readonly Ring[]): Promise<void> {
    const { link } = this.#records
    const names = this.#neighbours(rings)
    if (names.length === 0) return
    const hasLease = (name: string) =>
      (this.#registry.lastHeartbeat(name)?.untilMs ?? 0) > link.clock.wallMs()
    const isSound =
      names.every(hasLease) &&
      (await link.use((broker) => broker.areConnected(names))).every(Boolean)
    if (!isSound) await this.check(rings)
  }

  /** Looks again at those of the registrations that were absent. */
  async checkAbsent(names: readonly string[]): Promise<void> {
    for (const name of this.#absent.keys()) if (!names.includes(name)) this.#absent.delete(name)
    await this.#judge([...this.#absent.keys()])
  }

  forgetAbsent(): void {
    this.#absent.clear()
  }

  /** Ends the attempts of a registration, and forgets it unless it holds a job that cannot be read. */
  async reclaim(registration: Registration, failure: Failure): Promise<void> {
    const { name, heartbeat } = registration
    const worker = heartbeat && workerKey(heartbeat)
    const records = this.#records
    const takeBack = async (job: string) => {
      const found = await records.get(job)
      if (found === undefined) return
      await records.change(found, ({ states, entry, record }) => {
        if (entry.state === 'running' && record.registration === name)
          states.fail(entry, { ...failure, worker }, { isReclaimed: true })
      })
    }
    const ends = await Promise.allSettled((await records.link.use(registration.held)).map(takeBack))
    for (const end of ends)
      if (end.status === 'rejected' && !hasCode(end.reason, 'JOB_PROTOCOL')) throw end.reason
    if (ends.every(({ status }) => status === 'fulfilled'))
      return await this.#registry.drop(registration)
    // A newer agent finds that job only through the registration, which must own no lanes meanwhile.
    const flag = workerFlag(name, 'draining')
    if (!(await this.#registry.current()).flags.has(flag)) await this.#registry.setFlag(flag, true)
  }

  #neighbours(rings: readonly Ring[]): readonly string[] {
    const nearest = (ring: Ring) =>
      ring
        .values()
        .filter((name) => !this.#absent.has(name))
        .take(neighboursCount)
        .toArray()
    return [...new Set(rings.flatMap(nearest))]
  }

  async #judge(names: readonly string[]): Promise<void> {
    const { link } = this.#records
    const [askedMs, nowMs] = [link.clock.monotonicMs(), link.clock.wallMs()]
    const judge = async (registration: Registration) => {
      const { name, isConnected, heartbeat } = registration
      if (isConnected && (heartbeat?.untilMs ?? 0) > nowMs) return void this.#absent.delete(name)
      const sinceMs = this.#absent.get(name) ?? askedMs
      this.#absent.set(name, sinceMs)
      if (askedMs - sinceMs < absenceMs || !link.isSteady) return
      const reason = isConnected ? 'its worker was silent for too long' : 'its worker was lost'
      await this.reclaim(registration, { outcome: 'lost', reason })
    }
    await Promise.all((await this.#registry.get(names)).map(judge))
  }
}
