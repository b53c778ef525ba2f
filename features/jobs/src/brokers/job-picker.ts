// Chooses the jobs for one worker at a broker: those of its lanes, from submitters that its rules allow.
// The others go on waiting, since another worker may take them.

import type { Logger } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { waitingLane } from '../attempt-rules.ts'
import type { Consumer } from '../backend.ts'
import { hasCode } from '../errors.ts'
import { filedLane } from '../keeper/job-entry.ts'
import { dealAgainMs, queuesMax, retryLane } from '../limits.ts'
import type { Feed, OfferTerms, Picked, PickRequest, Stored } from './broker.ts'
import type { BrokerRates } from './broker-rates.ts'
import type { CredentialExchange } from './credential-exchange.ts'
import { pauseFlag } from './flags.ts'
import * as limits from './limits.ts'
import { lackingRight } from './order-check.ts'
import { noteRefusal } from './queue-schedules.ts'
import type { Found, RecordStore } from './record-store.ts'
import type { Deed, SignerRights } from './signer-rights.ts'
import { VersionSources } from './version-sources.ts'
import { isActive, type RegistryView, versionIn, type WorkerRegistry } from './worker-registry.ts'
import type { WorkerStanding } from './worker-standing.ts'

export interface PickerParts {
  readonly self: AgentId
  readonly logger: Logger
  readonly records: RecordStore
  readonly registry: WorkerRegistry
  readonly rates: BrokerRates
  readonly exchange: CredentialExchange
  readonly rights: SignerRights
  /** Whether the rules of this agent let its workers run the jobs of that one. */
  mayGive(submitter: AgentId, queue: string): boolean
}

interface Rest extends Omit<Picked, 'jobs'> {
  /** The time until the rate limit may let a job start, in ms. */
  readonly againMs?: number
}

interface Work {
  readonly registration: string
  readonly standing: WorkerStanding
  /** False if the worker takes no jobs at the moment. */
  begin(found: Found): boolean
  /** The same for a job that was not picked. If the broker refuses that, the worker picks. */
  beginOffered(found: Found, terms: OfferTerms): boolean
}

export class JobPicker {
  readonly #consumer: Consumer
  readonly #parts: PickerParts
  readonly #work: Work
  /** Submitters that the rules refuse, and when this worker looks again. */
  readonly #excluded = new Map<AgentId, number>()
  /** Submitters whose next retry this worker has left to a better one, and when it looks again. */
  readonly #passedOver = new Map<AgentId, number>()
  readonly #versions: VersionSources
  #isPaused = false
  #lanes: { readonly others: string; readonly own: string } | undefined

  constructor(consumer: Consumer, parts: PickerParts, work: Work) {
    this.#consumer = consumer
    this.#parts = parts
    this.#work = work
    this.#versions = new VersionSources(work.registration, parts)
  }

  get refusal(): string | undefined {
    if (this.#parts.exchange.isRevoked(this.#parts.self))
      return 'others would refuse its results (certificate_revoked); enrol this agent again'
    const [excluded] = this.#excluded.keys()
    if (excluded === undefined) return undefined
    const refusal = this.#parts.exchange.refusalOf(excluded)
    if (refusal !== undefined) return `the submitter ${excluded} ${refusal}`
    return `no role of the submitter ${excluded} here allows it to receive "myelin-job-work"; to grant it, run: myelin trust add ${excluded} --add-role dispatcher`
  }

  /** Whether its queue is paused, or the worker cools down. */
  get isStopped(): boolean {
    return this.#isPaused || this.#work.standing.isCooling
  }

  mayOwn(lane: number): boolean {
    return this.#lanes?.own[lane] !== '0'
  }

  /** Returns true if a source that was left out may be picked from again. */
  readmit(): boolean {
    const { records, mayGive, exchange } = this.#parts
    const before = this.#excluded.size + this.#passedOver.size
    for (const sources of [this.#excluded, this.#passedOver])
      for (const [agent, untilMs] of sources)
        if (untilMs <= records.link.clock.monotonicMs()) sources.delete(agent)
    for (const agent of this.#excluded.keys())
      if (mayGive(agent, this.#consumer.queue) && !exchange.isRevoked(agent))
        this.#excluded.delete(agent)
      else exchange.lookUp(agent, limits.pollMs).catch(() => {})
    return this.#versions.readmit() || this.#excluded.size + this.#passedOver.size < before
  }

  /** Resolves with the lanes of this worker among these registrations. */
  async learn(view: RegistryView): Promise<string> {
    const { self: agent, registry } = this.#parts
    const { queue, number } = this.#consumer
    const { registration } = this.#work
    const others = registry
      .inQueueOf(registration)
      .filter((name) => name !== registration && isActive(view, name))
      // The workers of each version share all lanes among themselves.
      .filter((name) => versionIn(name) === versionIn(registration))
    this.#isPaused = view.flags.has(pauseFlag(queue))
    if (this.#lanes?.others !== others.join())
      this.#lanes = {
        others: others.join(),
        own: await registry.lanesOf({ agent, number }, others),
      }
    return this.#lanes.own
  }

  /** Resolves with whether the job is being begun. If not, it still waits, and a pick deals with it. */
  async takeOffer(stored: Stored, terms: OfferTerms): Promise<boolean> {
    const found = this.#parts.records.open(stored)
    if (found === undefined) return false
    const { entry } = found.record
    const isPlain =
      entry.state === 'waiting' && entry.queue === this.#consumer.queue && filedLane(entry) === 0
    if (!isPlain || (await lackingRight(found.record, this.#parts)) !== undefined) return false
    // A pick first reads the registry, to which a worker of a higher version may have just come.
    if (!this.#parts.registry.isCurrent || this.#versions.isOutdated) return false
    return this.#work.beginOffered(found, terms)
  }

  async pick(feed: Feed, count: number, isThorough: boolean): Promise<Rest> {
    const { count: allowed, againMs } = await this.#parts.rates.look(this.#consumer.queue)
    if (allowed === 0) return { hasMore: false, againMs }
    // Retries that are left to a better worker stay picked meanwhile, so that those behind them come.
    const declined: Found[] = []
    let rest: Rest = { hasMore: true }
    for (
      let wanted = Math.min(count, allowed);
      rest.hasMore && wanted > 0 && declined.length < limits.declinedMax;
    ) {
      const before = declined.length
      rest = await this.#pickOnce(feed, { count: wanted, isThorough }, declined)
      wanted = declined.length - before
    }
    const untilMs = this.#parts.records.link.clock.monotonicMs() + dealAgainMs
    for (const { record } of declined) this.#passedOver.set(record.entry.submitter, untilMs)
    await Promise.all(declined.map((found) => this.#move(found, 'retries')))
    return rest
  }

  async #pickOnce(
    feed: Feed,
    terms: Pick<PickRequest, 'count' | 'isThorough'>,
    declined: Found[],
  ): Promise<Rest> {
    const { records, registry } = this.#parts
    let lanes = this.#lanes?.own ?? (await this.learn(await registry.view()))
    const [excluded, foreign] = [this.#excludedSources(), this.#versions.excluded.length]
    const request = { ...terms, lanes, excluded, pauseFlag: pauseFlag(this.#consumer.queue) }
    const picked = await records.link.use(() => feed.pick(request))
    const found = await Promise.all(picked.jobs.map((stored) => records.openOrDefer(stored)))
    // A worker of a higher version may have just come.
    if (found.length > 0) await registry.current()
    // A worker that has just come owns some of the lanes.
    if (found.some((one) => one?.record.entry.lane))
      lanes = await this.learn(await registry.current())
    const choices = await Promise.all(
      found.map((one) => one && this.#consider(one, lanes, declined)),
    )
    const own = found.flatMap((one, at) => (one && choices[at] === 'own' ? one : []))
    const granted = await this.#parts.rates.take(this.#consumer.queue, own.length)
    await Promise.all(
      own.map((one, at) => (at < granted && this.#work.begin(one)) || this.#putBack(one, 0)),
    )
    return granted < own.length || this.#versions.excluded.length > foreign
      ? { ...picked, hasMore: true }
      : picked
  }

  #excludedSources(): readonly string[] {
    const { records } = this.#parts
    return [
      ...this.#versions.excluded,
      ...Array.from(this.#excluded.keys(), (agent) => records.sourceOf(agent, 'submitter')),
      ...[...this.#excluded.keys(), ...this.#passedOver.keys()].map((agent) =>
        records.sourceOf(agent, 'retries'),
      ),
    ]
  }

  /** Resolves with `own` for a job that this worker should begin, and deals with any other. */
  async #consider(found: Found, lanes: string, declined: Found[]): Promise<unknown> {
    const { records } = this.#parts
    const { state, fence, queue } = found.record.entry
    if (state === 'running')
      return await records.change(found, ({ states, entry }) => {
        if (entry.state === 'running' && entry.fence === fence)
          states.fail(
            entry,
            { outcome: 'lost', reason: 'its worker was lost' },
            { isReclaimed: true },
          )
      })
    if (state !== 'waiting' || queue !== this.#consumer.queue)
      return await this.#putBack(found, limits.damagedMs)
    const source = this.#versions.foreignSource(found.record.entry)
    if (source !== undefined)
      return await records.link.use((broker) => broker.move(found.name, source))
    const lacking = await lackingRight(found.record, this.#parts)
    if (lacking !== undefined) return await this.#refuse(found, lacking)
    const lane = waitingLane(found.record.entry)
    if (lane === retryLane && !(await this.#work.standing.takesRetry(found.record.entry)))
      return declined.push(found)
    const isOwn = lane === retryLane || lanes[filedLane(found.record.entry)] === '1'
    return isOwn ? 'own' : await this.#putBack(found, 0)
  }

  async #refuse(found: Found, { agent, queue }: Deed): Promise<void> {
    const { records, exchange } = this.#parts
    const lack = `has no role there to receive "myelin-job-work" about "job/${queue}"`
    const why = exchange.refusalOf(agent) ?? lack
    await this.#exclude(found, agent)
    await noteRefusal(records, found.record.entry, `its submitter ${agent} ${why}`).catch(
      (error: unknown) => {
        if (!hasCode(error, 'JOB_PROTOCOL')) throw error
      },
    )
  }

  #exclude(found: Found, submitter: AgentId): Promise<void> {
    const { records, logger } = this.#parts
    const isKnown = this.#excluded.has(submitter)
    if (!isKnown && this.#excluded.size >= queuesMax) return this.#putBack(found, limits.tickMs)
    if (!isKnown)
      logger.log('warn', 'job-submitter-refused', {
        queue: this.#consumer.queue,
        submitter,
        reason: this.#parts.exchange.refusalOf(submitter) ?? 'has no role for this queue',
      })
    this.#excluded.set(submitter, records.link.clock.monotonicMs() + limits.excludedMs)
    return this.#move(found, 'submitter', submitter)
  }

  #move(
    { name, record }: Found,
    kind: 'submitter' | 'retries',
    agent: AgentId = record.entry.submitter,
  ): Promise<void> {
    const { records } = this.#parts
    return records.link.use((broker) => broker.move(name, records.sourceOf(agent, kind)))
  }

  #putBack({ name }: Stored, delayMs: number): Promise<void> {
    return this.#parts.records.link.use((broker) => broker.putBack(name, delayMs))
  }
}
