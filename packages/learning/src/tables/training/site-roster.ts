// The sites of a training as the coordinator sees them. Each has rows that no other has, so every sum needs
// all of them. A site that stays away ends the training with an error, unless the user lets fewer go on.

import { type Clock, describeError, hexEncode, type Random, type Result, sleep } from '@myelin/base'
import { type Agent, FabricError, type Received, Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Coordination } from '@myelin/wire'
import { LearningError } from '../../errors.ts'
import type { ModelEvent } from '../../own-model/model-events.ts'
import { Aggregation } from '../../secure-aggregation/aggregation.ts'
import { collectSum } from '../../secure-aggregation/collect-sum.ts'
import { fromFixedPoint } from '../../secure-aggregation/fixed-point.ts'
import { aggregationActions, commonPart, taskMessage } from '../../secure-aggregation/messages.ts'
import { shown } from '../files/refusal.ts'
import { type Question, type Setup, widthOf } from '../questions.ts'
import {
  actions,
  digestOf,
  encodeJson,
  numbersOf,
  type Presence,
  presenceOf,
  type Task,
  taskOf,
} from './protocol.ts'

export interface RosterParts {
  readonly agent: Agent
  readonly clock: Clock
  readonly random: Random
  readonly signal: AbortSignal
  readonly wanted: number
  readonly isPrivate: boolean
  /** How long a site may be away, or work without progress. */
  readonly patienceMs: number
  readonly tell: (event: ModelEvent) => void
}

export interface KnownSite {
  readonly agent: AgentId
  presence: Presence
  heardMs: number
  movedMs: number
  /** The digest of the setup that it has. */
  setup?: string | undefined
  /** Its answer to that, which changes with its rows. */
  mark?: string
}

export interface Summed {
  readonly sum: Float64Array
  /** Those that are in it. */
  readonly sites: readonly KnownSite[]
}

const lookMs = 100
const attemptsMax = 4
const requestMsMax = 7 * 24 * 3_600_000

export class SiteRoster implements Disposable {
  readonly #parts: RosterParts
  readonly #sites = new Map<AgentId, KnownSite>()
  readonly #handler: Disposable
  readonly #failure = new AbortController()
  readonly #signal: AbortSignal
  #setup: { readonly body: Uint8Array; readonly digest: string } | undefined
  /** Why the last attempt has failed. */
  #trouble = ''
  #sitesMin = Infinity

  constructor(parts: RosterParts) {
    this.#parts = parts
    this.#signal = AbortSignal.any([parts.signal, this.#failure.signal])
    this.#handler = parts.agent.handle('coordination', (message) => this.#hear(message))
  }

  /** Sorted by name, so that sums have the same rounding in each run. */
  get sites(): readonly KnownSite[] {
    return [...this.#sites.values()].sort((a, b) => (a.presence.name < b.presence.name ? -1 : 1))
  }

  /** From now on, so many sites are enough. */
  settleFor(sitesMin: number): void {
    this.#sitesMin = sitesMin
  }

  /** The wait begins when `own` sites are there: the caller has started those, and watches them. */
  async gather(waitMs: number, own: number): Promise<void> {
    const { clock, wanted, tell } = this.#parts
    let untilMs = clock.monotonicMs() + waitMs
    for (let seen = -1; this.#sites.size < wanted; await sleep(clock, lookMs, this.#signal)) {
      const workers = this.#sites.size
      if (workers !== seen) tell({ kind: 'waiting', workers, wanted })
      seen = workers
      if (workers < own) untilMs = clock.monotonicMs() + waitMs
      if (clock.monotonicMs() <= untilMs) continue
      if (workers >= this.#sitesMin) return
      throw failed(`only ${workers} of ${wanted} sites have joined in ${waitMs / 1000} s`)
    }
  }

  /** Each site gets it before its next question. */
  setUp(setup: Setup): void {
    const body = encodeJson(setup)
    this.#setup = { body, digest: digestOf(body) }
  }

  /** `pay` is called before each attempt, since one that fails may have revealed its sum. */
  async sum(question: Question, length: number, pay?: () => Promise<void>): Promise<Summed> {
    const task = taskOf(question, this.#setup?.digest ?? '')
    return await this.#insist(async (sites) => {
      await pay?.()
      const sum = await (this.#parts.isPrivate
        ? this.#maskedSum(sites, task, length, widthOf(question))
        : this.#plainSum(sites, task, length))
      return sum && { sum, sites }
    })
  }

  measure(model: Question): Promise<ReadonlyMap<KnownSite, Uint8Array>> {
    const body = plainBody(taskOf(model, this.#setup?.digest ?? ''))
    return this.#insist((sites) => this.#askAll(sites, actions.measure, body))
  }

  /** Resolves with the sites that could not be told. */
  async end(ending: Uint8Array): Promise<readonly KnownSite[]> {
    const { sites } = this
    const message = { action: actions.end, body: ending }
    const told = await Promise.allSettled(
      sites.map(({ agent }) =>
        this.#parts.agent.request(agent, 'coordination', message, { timeoutMs: 5_000 }),
      ),
    )
    return sites.filter((_, at) => told[at]?.status === 'rejected')
  }

  [Symbol.dispose](): void {
    this.#handler[Symbol.dispose]()
  }

  #hear({ from, payload }: Received<Coordination>): Coordination {
    const { clock, wanted, tell } = this.#parts
    if (payload.action !== actions.here)
      throw new Refusal('this training is on tables; join it with --data TABLE.csv')
    const told = presenceOf(payload.body)
    // Sites are named after their files by default, and those often have the same name.
    const isTaken = this.sites.some((other) => other.presence.name === told.name)
    const name =
      this.#sites.get(from)?.presence.name ??
      (isTaken ? `${told.name}-${from.slice(-6)}` : told.name)
    const presence = { ...told, name }
    const nowMs = clock.monotonicMs()
    if (!this.#sites.has(from) && this.#sites.size >= wanted)
      throw new Refusal(`this training has its ${wanted} sites already`)
    const site = this.#sites.get(from) ?? { agent: from, presence, heardMs: nowMs, movedMs: nowMs }
    if (presence.run !== site.presence.run) Object.assign(site, { setup: undefined })
    if (presence.pulse !== site.presence.pulse) site.movedMs = nowMs
    this.#sites.set(from, Object.assign(site, { presence, heardMs: nowMs }))
    const { fault, progress } = presence
    // If enough others stay, it is left out when it has been away for long enough.
    if (fault !== undefined && this.#sites.size <= this.#sitesMin)
      this.#failure.abort(failed(`${nameOf(site)} has left: ${fault}`))
    const status =
      progress === undefined ? { state: 'idle' as const } : { state: 'busy' as const, progress }
    tell({ kind: 'status', worker: from, status })
    return { action: actions.here, body: new Uint8Array() }
  }

  async #insist<Value>(
    attempt: (sites: readonly KnownSite[]) => Promise<Value | undefined>,
  ): Promise<Value> {
    for (let count = 1; count <= attemptsMax; count += 1) {
      const { body, digest } = this.#setup!
      const prepare = async (site: KnownSite) => {
        const { run } = site.presence
        if (site.setup === digest) return true
        const mark = await this.#ask(site, actions.setup, body)
        if (mark !== undefined) site.mark = hexEncode(mark.subarray(0, 16))
        if (mark !== undefined && run === site.presence.run) site.setup = digest
        return mark !== undefined
      }
      const { sites } = this
      const areReady = (await Promise.all(sites.map(prepare))).every(Boolean)
      const value = areReady ? await attempt(sites) : undefined
      if (value !== undefined) return value
      await this.#awaitSites()
    }
    throw failed(`${attemptsMax} attempts have failed (${this.#trouble})`)
  }

  /** Waits until each site has been heard again. */
  async #awaitSites(): Promise<void> {
    const { clock, patienceMs, wanted, tell } = this.#parts
    const sinceMs = clock.monotonicMs()
    for (let isTold = false; ; await sleep(clock, lookMs, this.#signal)) {
      const away = this.sites.filter(({ heardMs }) => heardMs <= sinceMs)
      const nowMs = clock.monotonicMs()
      if (away.length === 0) return
      const lost = away.filter(({ heardMs }) => nowMs - heardMs > patienceMs)
      if (this.#sites.size - lost.length >= this.#sitesMin)
        for (const { agent } of lost) this.#sites.delete(agent)
      else if (lost.length > 0)
        throw failed(`${lost.map(nameOf).join(', ')} has been away for ${patienceMs / 1000} s`)
      if (isTold || nowMs - sinceMs < 2_000) continue
      isTold = true
      tell({ kind: 'waiting', workers: wanted - away.length, wanted })
    }
  }

  async #plainSum(sites: readonly KnownSite[], task: Task, length: number) {
    const answers = await this.#askAll(sites, actions.sum, plainBody(task))
    if (answers === undefined) return undefined
    const sum = new Float64Array(length)
    for (const [site, body] of answers) {
      const numbers = numbersOf(body)
      if (numbers?.length !== length) throw failed(`${nameOf(site)} has sent unusable numbers`)
      for (let at = 0; at < length; at += 1) sum[at]! += numbers[at]!
    }
    return sum
  }

  async #askAll(sites: readonly KnownSite[], action: string, body: Uint8Array) {
    const answers = await Promise.all(sites.map((site) => this.#ask(site, action, body)))
    if (answers.includes(undefined)) return undefined
    return new Map(sites.map((site, at) => [site, answers[at] as Uint8Array]))
  }

  async #maskedSum(sites: readonly KnownSite[], task: Task, length: number, width: number) {
    const id = this.#parts.random.fill(new Uint8Array(32))
    const terms = {
      id,
      round: 0,
      task: commonPart(task),
      values: length * width - 1,
      range: 1,
      examplesMax: 1,
    }
    let isWhole = true
    const summed: Result<{ readonly sum: Uint32Array }, string> = await collectSum(
      new Aggregation(terms, width),
      sites.map(({ agent }) => agent),
      {
        taskFor: () => task,
        // Without one site, the others keep their masks: the difference to a later sum would be its vector.
        ask: async (member, { step, body, take }) => {
          const site = this.#sites.get(member)!
          const answer = isWhole ? await this.#ask(site, aggregationActions[step], body) : undefined
          const taken = answer && take(answer)
          if (taken?.ok === false) this.#trouble = `${nameOf(site)}: ${taken.fault}`
          isWhole &&= taken?.ok === true
          return taken?.ok === true
        },
      },
    )
    if (isWhole && !summed.ok) this.#trouble = summed.fault
    return isWhole && summed.ok ? fromFixedPoint(summed.value.sum, width) : undefined
  }

  /** Resolves with undefined if the site gives no answer. */
  async #ask(site: KnownSite, action: string, body: Uint8Array): Promise<Uint8Array | undefined> {
    const { agent, clock, patienceMs } = this.#parts
    const askedMs = clock.monotonicMs()
    const stop = new AbortController()
    const abort = () => stop.abort(new Error('it makes no progress'))
    const look = () => {
      if (clock.monotonicMs() - Math.max(askedMs, site.movedMs) > patienceMs) abort()
      else timer = clock.setTimer(1_000, look)
    }
    let timer = clock.setTimer(1_000, look)
    this.#signal.throwIfAborted()
    this.#signal.addEventListener('abort', abort)
    try {
      const options = { signal: stop.signal, timeoutMs: requestMsMax }
      const answer = await agent.request(site.agent, 'coordination', { action, body }, options)
      const given = (answer.payload as Partial<Coordination> | undefined)?.body
      if (given instanceof Uint8Array) return given
      this.#trouble = `${nameOf(site)} answers with something else`
    } catch (error) {
      this.#signal.throwIfAborted()
      if (error instanceof FabricError && error.code === 'FABRIC_HANDLER_REFUSED')
        site.setup = undefined
      this.#trouble = `${nameOf(site)}: ${describeError(error)}`
    } finally {
      timer.cancel()
      this.#signal.removeEventListener('abort', abort)
    }
    return undefined
  }
}

function plainBody(task: Task): Uint8Array {
  return taskMessage.encode({ ...task, members: [], sealed: [] })
}

export function nameOf({ presence, agent }: KnownSite): string {
  return `the site ${shown(presence.name)} (…${agent.slice(-6)})`
}

function failed(message: string): LearningError {
  return new LearningError('LEARNING_SWARM_FAILED', message, { kind: 'recoverable' })
}
