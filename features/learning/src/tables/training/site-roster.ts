// The sites of a training as the coordinator sees them. Each has rows that no other has, so every sum needs
// all of them. A site that stays away ends the training with an error, unless the user lets fewer go on.
// With a robust rule, a question is not repeated for a site that fails it, and that site waits for the next round.

import { type Clock, describeError, hexEncode, type Random, type Result } from '@myelin/base'
import { type Agent, FabricError, type Received, Refusal, refuseDispatcher } from '@myelin/fabric'
import { shown } from '@myelin/tables'
import type { Coordination } from '@myelin/wire'
import { LearningError } from '../../errors.ts'
import type { ModelEvent } from '../../own-model/model-events.ts'
import { liarsAmong } from '../../rounds/average.ts'
import { type OnTurn, turnEnd } from '../../rounds/events.ts'
import { gather } from '../../rounds/gather.ts'
import { type Member, Roster } from '../../rounds/roster.ts'
import { aggregationOf, collectSum } from '../../secure-aggregation/collect-sum.ts'
import { fromFixedPoint } from '../../secure-aggregation/fixed-point.ts'
import { aggregationActions, taskMessage } from '../../secure-aggregation/messages.ts'
import { type Question, type Setup, widthOf } from '../questions.ts'
import {
  actions,
  digestOf,
  encodeSetup,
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
  readonly isRobust: boolean
  readonly onNote: (note: string) => void
  /** How long a site may be away, or work without progress. */
  readonly patienceMs: number
  readonly tell: (event: ModelEvent) => void
  readonly onTurn?: OnTurn
}

export interface KnownSite extends Member {
  presence: Presence
  /** Negative from a failed question until it is heard again. */
  heardMs: number
  movedMs: number
  /** The digest of the setup that it has. */
  setup?: string | undefined
  /** Its answer to that, which changes with its rows. */
  mark?: string
}

interface Vectors {
  readonly vectors: readonly Float64Array[]
  /** Those that are in them. */
  readonly sites: readonly KnownSite[]
}

/** With a robust rule, the last sites may take so many times as long as the others. */
const lateFactor = 10
const attemptsMax = 4
const requestMsMax = 7 * 24 * 3_600_000

export class SiteRoster implements Disposable {
  readonly #parts: RosterParts
  readonly #roster: Roster<KnownSite>
  readonly #handler: Disposable
  readonly #failure = new AbortController()
  readonly #signal: AbortSignal
  #setup: { readonly body: Uint8Array; readonly digest: string } | undefined
  /** Why the last attempt has failed. */
  #trouble = ''
  #sitesMin = Infinity
  /** The longest time that a question has taken, without the last sites. */
  #slowestMs = 0

  constructor(parts: RosterParts) {
    this.#parts = parts
    this.#roster = new Roster(parts.wanted)
    this.#signal = AbortSignal.any([parts.signal, this.#failure.signal])
    this.#handler = parts.agent.handle('coordination', (message) => this.#hear(message))
  }

  /** Sorted by name, so that sums have the same rounding in each run. */
  get sites(): readonly KnownSite[] {
    return this.#roster.present.toSorted((a, b) => (a.presence.name < b.presence.name ? -1 : 1))
  }

  /** From now on, so many sites are enough. */
  settleFor(sitesMin: number): void {
    this.#sitesMin = sitesMin
  }

  /** The wait begins when `own` sites are there: the caller has started those, and watches them. */
  async gather(waitMs: number, own: number): Promise<void> {
    const { wanted } = this.#parts
    const [parts, count] = [{ ...this.#parts, signal: this.#signal }, () => this.sites.length]
    if (own > 0) await gather(parts, { count, wanted, isOver: (sites) => sites >= own })
    const sites = await gather(parts, { count, wanted, waitMs })
    if (sites < Math.min(wanted, this.#sitesMin))
      throw failed(`only ${sites} of ${wanted} sites have joined in ${waitMs / 1000} s`)
  }

  /** Goes on without a site for good, or throws if too few would be left. */
  exclude(site: KnownSite, reason: string, errorOf: (text: string) => Error = failed): void {
    if (this.sites.length <= this.#sitesMin) throw errorOf(`${nameOf(site)} ${reason}`)
    site.absence = { kind: 'stopped', reason }
    this.#roster.refuse(site.agent, reason)
    this.#parts.onTurn?.({ worker: site.agent, is: 'left out', reason })
    this.#parts.onNote(`${nameOf(site)} is left out: it ${reason}`)
  }

  /** Takes back the sites that have failed a question, if they were heard since. */
  readmit(): void {
    for (const site of this.#roster.members)
      if (site.absence?.kind === 'late' && site.heardMs >= 0) site.absence = undefined
  }

  /** Each site gets it before its next question. */
  setUp(setup: Setup): void {
    const body = encodeSetup(setup)
    this.#setup = { body, digest: digestOf(body) }
  }

  /**
   * Resolves with the vector of each site, or with their masked sum alone. `pay` is called before each attempt, since
   * one that fails may have revealed its sum.
   */
  async vectors(question: Question, length: number, pay?: () => Promise<void>): Promise<Vectors> {
    const task = taskOf(question, this.#setup?.digest ?? '')
    return await this.#insist(async (sites) => {
      await pay?.()
      return await (this.#parts.isPrivate
        ? this.#maskedSum(sites, task, length, widthOf(question))
        : this.#plainVectors(sites, task, length))
    })
  }

  measure(model: Question): Promise<ReadonlyMap<KnownSite, Uint8Array>> {
    const body = plainBody(taskOf(model, this.#setup?.digest ?? ''))
    return this.#insist((sites) => this.#askAll(sites, actions.measure, body))
  }

  /** Resolves with the sites that could not be told. */
  async end(ending: Uint8Array): Promise<readonly KnownSite[]> {
    this.readmit()
    const { sites } = this
    const message = { action: actions.end, body: ending }
    const told = await Promise.allSettled(
      sites.map(({ agent }) =>
        this.#parts.agent.request(agent, 'coordination', message, { stallMs: 5_000 }),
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
    const [known, refusal] = [this.#roster.find(from), this.#roster.refusals.get(from)]
    if (known === undefined) refuseDispatcher(this.#parts.agent, from)
    if (refusal !== undefined) throw new Refusal(`this site is left out: it ${refusal}`)
    const told = presenceOf(payload.body)
    // Sites are named after their files by default, and those often have the same name.
    const isTaken = this.sites.some((other) => other.presence.name === told.name)
    const name = known?.presence.name ?? (isTaken ? `${told.name}-${from.slice(-6)}` : told.name)
    const presence = { ...told, name }
    const nowMs = clock.monotonicMs()
    if (known === undefined && this.sites.length >= wanted)
      throw new Refusal(`this training has its ${wanted} sites already`)
    const site: KnownSite = known ?? { agent: from, presence, heardMs: nowMs, movedMs: nowMs }
    if (presence.run !== site.presence.run) Object.assign(site, { setup: undefined })
    if (presence.pulse !== site.presence.pulse) site.movedMs = nowMs
    Object.assign(site, { presence, heardMs: nowMs })
    if (site.absence?.kind !== 'late') this.#roster.admit(site, (one) => one.absence !== undefined)
    const { fault, progress } = presence
    // If enough others stay, it is left out when it has been away for long enough.
    const faulty = this.#roster.members.filter((one) => one.presence.fault !== undefined).length
    const isNeeded = this.#parts.isRobust
      ? faulty > Math.max(liarsAmong(wanted), wanted - this.#sitesMin)
      : this.sites.length <= this.#sitesMin
    if (fault !== undefined && isNeeded)
      this.#failure.abort(failed(`${nameOf(site)} has left: ${fault}`, 'site_left'))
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
      const { sites } = this
      const runs = new Map(sites.map((site) => [site, site.presence.run]))
      const unready = sites.filter(({ setup }) => setup !== digest)
      const marks = await this.#askAll(unready, actions.setup, body)
      for (const [site, mark] of marks ?? []) {
        site.mark = hexEncode(mark.subarray(0, 16))
        if (runs.get(site) === site.presence.run) site.setup = digest
      }
      const value = marks && (await attempt(sites.filter(({ absence }) => absence === undefined)))
      if (value !== undefined) return value
      await this.#awaitSites()
    }
    throw failed(`${attemptsMax} attempts have failed (${this.#trouble})`)
  }

  /** Waits until each site has been heard again. */
  async #awaitSites(): Promise<void> {
    const { clock, patienceMs, wanted, tell } = this.#parts
    const sinceMs = clock.monotonicMs()
    this.readmit()
    const count = () => this.sites.filter(({ heardMs }) => heardMs > sinceMs).length
    const isOver = (heard: number) => {
      const lastMs = Math.min(sinceMs, clock.monotonicMs() - patienceMs)
      const lost = this.sites.filter(({ heardMs }) => heardMs <= lastMs)
      const reason = `has been away for ${patienceMs / 1000} s`
      if (lost.length > 0 && this.sites.length - lost.length < this.#sitesMin)
        throw failed(`${lost.map(nameOf).join(', ')} ${reason}`)
      for (const site of lost) site.absence = { kind: 'left', reason }
      return heard === this.sites.length
    }
    // The user hears only of a longer wait.
    const signal = this.#signal
    const heard = await gather({ clock, signal }, { count, wanted, isOver, waitMs: 2_000 })
    if (!isOver(heard)) await gather({ clock, signal, tell }, { count, wanted, isOver })
  }

  async #plainVectors(sites: readonly KnownSite[], task: Task, length: number) {
    const answers = await this.#askAll(sites, actions.sum, plainBody(task))
    const usable = new Map<KnownSite, Float64Array>()
    for (const [site, body] of answers ?? []) {
      const numbers = numbersOf(body)
      if (numbers?.length === length) usable.set(site, numbers)
      else this.exclude(site, 'has sent unusable numbers')
    }
    return answers && { vectors: [...usable.values()], sites: [...usable.keys()] }
  }

  /** Resolves with undefined if the question has to be repeated. */
  async #askAll(sites: readonly KnownSite[], action: string, body: Uint8Array) {
    const { clock, isRobust, onNote } = this.#parts
    const { length } = this.sites
    const spare = isRobust ? Math.max(0, Math.min(liarsAmong(length), length - this.#sitesMin)) : 0
    const [askedMs, open] = [clock.monotonicMs(), new Set(sites)]
    // A liar could report progress without end.
    const graceMs = () => (open.size > spare ? Infinity : lateFactor * this.#slowestMs)
    const ask = async (site: KnownSite) => {
      const answer = await this.#ask(site, action, body, graceMs)
      if (answer === undefined) return []
      if (open.size > spare)
        this.#slowestMs = Math.max(this.#slowestMs, clock.monotonicMs() - askedMs)
      open.delete(site)
      return [[site, answer] as const]
    }
    const answers = new Map((await Promise.all(sites.map(ask))).flat())
    if (open.size > spare) return undefined
    if (open.size > 0) onNote(`this round goes on without ${this.#trouble}`)
    for (const site of open)
      Object.assign(site, { absence: { kind: 'late', reason: 'gave no answer' }, heardMs: -1 })
    return answers
  }

  async #maskedSum(sites: readonly KnownSite[], task: Task, length: number, width: number) {
    let isWhole = true
    const summed: Result<{ readonly sum: Uint32Array }, string> = await collectSum(
      aggregationOf(task, this.#parts.random, { round: 0, length, width }),
      sites.map(({ agent }) => agent),
      {
        taskFor: () => task,
        // Without one site, the others keep their masks: the difference to a later sum would be its vector.
        ask: async (member, { step, body, take }) => {
          const site = this.#roster.find(member)!
          const answer = isWhole ? await this.#ask(site, aggregationActions[step], body) : undefined
          const taken = answer && take(answer)
          if (taken?.ok === false) this.#trouble = `${nameOf(site)}: ${taken.fault}`
          isWhole &&= taken?.ok === true
          return taken?.ok === true
        },
      },
    )
    if (isWhole && !summed.ok) this.#trouble = summed.fault
    if (!isWhole || !summed.ok) return undefined
    return { vectors: [fromFixedPoint(summed.value.sum, width)], sites }
  }

  /** Resolves with undefined if the site gives no answer. */
  async #ask(
    site: KnownSite,
    action: string,
    body: Uint8Array,
    graceMs = () => Infinity,
  ): Promise<Uint8Array | undefined> {
    const { agent, clock, patienceMs, onTurn } = this.#parts
    const askedMs = clock.monotonicMs()
    const stop = new AbortController()
    const abort = () => stop.abort(new Error('it makes no progress'))
    const look = () => {
      const movedMs = Math.min(site.movedMs, askedMs + graceMs())
      if (clock.monotonicMs() - Math.max(askedMs, movedMs) > patienceMs) abort()
      else timer = clock.setTimer(1_000, look)
    }
    let timer = clock.setTimer(1_000, look)
    this.#signal.throwIfAborted()
    this.#signal.addEventListener('abort', abort)
    onTurn?.({ worker: site.agent, is: 'computing' })
    try {
      const options = { signal: stop.signal, timeoutMs: requestMsMax }
      const answer = await agent.request(site.agent, 'coordination', { action, body }, options)
      const given = (answer.payload as Partial<Coordination> | undefined)?.body
      if (given instanceof Uint8Array) {
        onTurn?.(turnEnd(site.agent))
        return given
      }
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
    onTurn?.(turnEnd(site.agent, 'gave no answer'))
    return undefined
  }
}

function plainBody(task: Task): Uint8Array {
  return taskMessage.encode({ ...task, members: [], sealed: [] })
}

export function nameOf({ presence, agent }: KnownSite): string {
  return `the site ${shown(presence.name)} (…${agent.slice(-6)})`
}

function failed(message: string, reason?: string): LearningError {
  return new LearningError('LEARNING_SWARM_FAILED', message, { kind: 'recoverable', reason })
}
