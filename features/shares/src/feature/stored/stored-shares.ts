// Keeps what runs equal to what is stored. A share that cannot start is tried again, and holds up no other.

import { backoffBoundMs, describeError, Mutex, type Timer, withDeadline } from '@myelin/base'
import type { HealthLine, RemainingPart, RemainingParts } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { inputError, ShareError } from '../../errors.ts'
import { sharesMax, storedBackoff } from '../../limits.ts'
import { stoppedEarly } from '../../stage/stage-run.ts'
import { peerName, type Shares } from '../agent-shares.ts'
import type { SharesHost } from '../host.ts'
import type { Plan } from '../share-plans.ts'
import { isSameTarget, peersOf, titleIn, withEarlierPort } from './record-queries.ts'
import * as records from './share-records.ts'
import { type Found, type ShareRecord, titleOf } from './share-records.ts'
import { type StoredShare, troublesOf } from './stored-report.ts'
import { StoredRun, type Trial } from './stored-run.ts'

export class StoredShares {
  readonly #host: SharesHost
  readonly #shares: Shares
  readonly #runs = new Map<string, StoredRun>()
  readonly #problems = new Map<string, string>()
  readonly #mutex = new Mutex()
  #isOn = false
  #isClosed = false
  #retry: Timer | undefined
  #retries = 0

  constructor(host: SharesHost, shares: Shares) {
    this.#host = host
    this.#shares = shares
  }

  /** Only a daemon calls this. Resolves when each share has been tried. */
  start(): Promise<void> {
    this.#isOn = true
    return this.#exclusively(() => records.encryptRecords(this.#host.home, this.#host.random))
  }

  /** Stores a plan only if it can start, in the place of one with its title. */
  async put(asked: Plan, trial?: Trial): Promise<{ share: string; isReplaced: boolean }> {
    const { home, random } = this.#host
    const { run, isReplaced } = await this.#exclusively(async (all) => {
      const plan = withEarlierPort(asked, all)
      const isReplaced = all.has(titleOf(plan))
      if (!isReplaced && all.size >= sharesMax)
        throw inputError(`an agent can store at most ${sharesMax} shares and forwards`)
      const record = records.recordOf(plan, home, random)
      await this.#stop(titleOf(plan))
      const run = await this.#startRun(record, true, trial)
      if (!run.isOnTrial) await records.writeRecord(home, run.record)
      return { run, isReplaced }
    })
    if (run.isOnTrial) await this.#storeIfServing(run, trial?.signal)
    return { share: titleOf(run.record), isReplaced }
  }

  change(written: string, edit: (record: ShareRecord) => ShareRecord): Promise<string> {
    return this.#exclusively(async (all) => {
      const title = titleIn(all, written)
      const before = all.get(title) as Found
      if ('problem' in before) throw inputError(before.problem)
      const after = edit(before)
      const { roles = [] } = after.terms
      if (after.method !== 'share-stage')
        this.#shares.requireRoles(roles.filter((role) => !before.terms.roles?.includes(role)))
      await records.writeRecord(this.#host.home, after)
      await this.#endTrials((record) => titleOf(record) === title)
      return title
    })
  }

  remove(written: string): Promise<string> {
    return this.#exclusively(async (all) => {
      const title = titleIn(all, written)
      await records.deleteRecord(this.#host.home, title)
      await this.#endTrials((record) => titleOf(record) === title)
      return title
    })
  }

  /** A later trust in the same key does not bring its rights back. */
  forgetPeer(peer: AgentId): Promise<RemainingParts> {
    const { home } = this.#host
    return this.#exclusively(async (all) => {
      const ended: RemainingPart[] = []
      await this.#endTrials((record) => peersOf(record).includes(peer))
      for (const [name, one] of all) {
        if ('problem' in one || !peersOf(one).includes(peer)) continue
        const peers = peersOf(one).filter((other) => other !== peer)
        if (one.method === 'share-forward') await records.deleteRecord(home, name)
        else await records.writeRecord(home, { ...one, terms: { ...one.terms, peers } })
        ended.push({ kind: 'stored share', name })
      }
      const unchecked = [...all.values()].flatMap((one) =>
        'problem' in one ? [{ kind: 'stored share', reason: one.problem }] : [],
      )
      return { ended, remaining: [], unchecked }
    })
  }

  /** With `written`, only the share that it means. */
  async list(written?: string): Promise<StoredShare[]> {
    const all = await records.readRecords(this.#host.home)
    const titles = written === undefined ? [...all.keys()] : [titleIn(all, written)]
    return titles.map((title) => this.#describe(title, all.get(title) as Found))
  }

  /** Only troubles. `others` has what is well. */
  async health(): Promise<{ lines: HealthLine[]; others: string[] }> {
    const all = await this.list()
    const lines = all.flatMap(troublesOf)
    const others = all.flatMap(({ share, state, peers: [owner], target }) => {
      if (state === 'paused') return `${share} is paused`
      const isForward = state === 'running' && share.startsWith('forward/')
      return isForward ? `${share} to ${owner?.name || owner?.agent}/${target}` : []
    })
    return { lines, others }
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#mutex.settled()
    this.#retry?.cancel()
    await Promise.all([...this.#runs.keys()].map((title) => this.#stop(title)))
  }

  /** Other changes go on while the stage loads. One that concerns it ends its trial. */
  async #storeIfServing(run: StoredRun, signal: AbortSignal | undefined): Promise<void> {
    const { clock, home } = this.#host
    const starting = Promise.resolve(run.stage?.run.started)
    const serving = withDeadline(starting, { clock, signal, what: 'the stage' })
    await serving.catch(() => {})
    await this.#exclusively(async () => {
      run.isOnTrial = false
      await serving
      if (this.#runs.get(titleOf(run.record)) !== run) throw stoppedEarly()
      await records.writeRecord(home, run.record)
    })
  }

  async #endTrials(concerns: (record: ShareRecord) => boolean): Promise<void> {
    for (const [title, run] of this.#runs)
      if (run.isOnTrial && concerns(run.record)) await this.#stop(title)
  }

  /** One change at a time. Whatever its outcome, what runs is then made equal to the files. */
  #exclusively<Value>(work: (all: ReadonlyMap<string, Found>) => Promise<Value>): Promise<Value> {
    return this.#mutex.run(async () => {
      if (this.#isClosed) throw new ShareError('SHARE_BROKEN', 'the agent is stopping')
      try {
        return await work(await records.readRecords(this.#host.home))
      } finally {
        await this.#reconcile()
      }
    })
  }

  async #reconcile(): Promise<void> {
    const reading = this.#isOn ? records.readRecords(this.#host.home) : new Map<string, Found>()
    const all = await Promise.resolve(reading).catch((error: unknown) => {
      this.#retryLater(false)
      throw error
    })
    const wanted = new Map<string, ShareRecord>()
    for (const [title, one] of all) if (!('problem' in one) && !one.isPaused) wanted.set(title, one)
    for (const [title, run] of this.#runs) {
      if (run.isOnTrial) continue
      const record = wanted.get(title)
      if (record !== undefined && isSameTarget(run.record, record)) run.change(record)
      else await this.#stop(title)
    }
    for (const title of this.#problems.keys())
      if (!wanted.has(title) || this.#runs.has(title)) this.#problems.delete(title)
    const missing = [...wanted].filter(([title]) => !this.#runs.has(title))
    await Promise.all(missing.map(([title, record]) => this.#restart(title, record)))
    // A file may be unreadable only for a moment, as when the process has no descriptor left.
    this.#retryLater(this.#problems.size === 0 && all.values().every((one) => !('problem' in one)))
  }

  #retryLater(isWhole: boolean): void {
    this.#retry?.cancel()
    this.#retries = isWhole ? 0 : this.#retries + 1
    if (this.#retries === 0 || this.#isClosed) return
    const pauseMs = backoffBoundMs(this.#retries, storedBackoff)
    this.#retry = this.#host.clock.setTimer(pauseMs, () => void this.start().catch(() => {}))
  }

  async #restart(share: string, record: ShareRecord): Promise<void> {
    const { logger } = this.#host
    try {
      await this.#startRun(record, false)
      this.#problems.delete(share)
    } catch (error) {
      const reason = describeError(error)
      if (this.#problems.get(share) !== reason) logger.log('warn', 'share-waits', { share, reason })
      this.#problems.set(share, reason)
    }
  }

  async #startRun(record: ShareRecord, isNew: boolean, trial?: Trial): Promise<StoredRun> {
    const parts = { host: this.#host, shares: this.#shares }
    const run = await StoredRun.start(parts, record, { isNew, trial })
    this.#runs.set(titleOf(run.record), run)
    return run
  }

  async #stop(title: string): Promise<void> {
    const run = this.#runs.get(title)
    this.#runs.delete(title)
    await run?.stop()
  }

  #describe(share: string, one: Found): StoredShare {
    if ('problem' in one)
      return { share, state: 'damaged', problem: one.problem, peers: [], roles: [], events: [] }
    const run = this.#runs.get(share)
    const { roles = [], description, connectionsMax } = one.terms
    const idle = this.#isOn ? 'waiting' : 'stopped'
    const stage = run?.stage?.run
    const blocked = run?.problem
    const state = one.isPaused ? 'paused' : run && !blocked ? (stage?.state ?? 'running') : idle
    const problem = blocked ?? stage?.problem ?? this.#problems.get(share) ?? 'it is starting'
    return {
      share,
      state,
      target: one.target,
      roles,
      description,
      connectionsMax,
      problem: state === 'waiting' ? problem : undefined,
      peers: peersOf(one).map((agent) => ({ agent, name: peerName(this.#host, agent) })),
      events: run?.events ?? [],
    }
  }
}
