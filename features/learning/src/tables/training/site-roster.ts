// The sites of a training as the coordinator sees them: who takes part, and who is waited for. Each has rows that no
// other has, so a site that stays away ends the training with an error, unless the user lets fewer go on.

import { type Clock, emptyBytes, type Logger } from '@myelin/base'
import { type Agent, type Coordinator, type CoordinatorEvent, Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { shown } from '@myelin/tables'
import type { StatusUpdate } from '@myelin/wire'
import type { TaskQuestion } from '../../coordination/questions.ts'
import { Workers } from '../../coordination/workers.ts'
import { LearningError } from '../../errors.ts'
import type { ModelEvent } from '../../own-model/model-events.ts'
import { groupCount } from '../../robust/groups.ts'
import type { RobustRule } from '../../robust/rules.ts'
import { liarsAmong } from '../../rounds/average.ts'
import { type OnTurn, turnEnd } from '../../rounds/events.ts'
import { gather } from '../../rounds/gather.ts'
import { type Member, Roster } from '../../rounds/roster.ts'
import { otherVersion, type Presence, presenceOf, protocolVersion } from './protocol.ts'

export interface RosterParts {
  readonly agent: Agent
  readonly clock: Clock
  readonly logger: Logger
  readonly signal: AbortSignal
  readonly wanted: number
  readonly isPrivate: boolean
  readonly rule?: RobustRule | undefined
  readonly onNote: (note: string) => void
  /** How long a site may be away, or work without progress. */
  readonly patienceMs: number
  readonly tell: (event: ModelEvent) => void
  readonly onTurn?: OnTurn
}

export interface KnownSite extends Member {
  presence: Presence
  /** Set from a question without an answer until it is heard again. */
  isSilent?: boolean
  /** Whether it has reported progress with its present task. */
  isBusy?: boolean
  /** Whether its progress still gives it more time for that task. */
  mayGoOn?: () => boolean
  /** Why it has left. */
  fault?: string | undefined
  /** The digest of the setup that it has. */
  setup?: string | undefined
  /** Its answer to that, which changes with its rows. */
  mark?: string
}

const faultLengthMax = 500

export class SiteRoster implements Disposable {
  readonly #parts: RosterParts
  readonly #roster: Roster<KnownSite>
  readonly #workers: Workers
  readonly #failure = new AbortController()
  readonly #signal: AbortSignal
  #sitesMin = Infinity

  constructor(parts: RosterParts) {
    this.#parts = parts
    this.#roster = new Roster(parts.wanted)
    this.#signal = AbortSignal.any([parts.signal, this.#failure.signal])
    this.#workers = new Workers(
      { ...parts, signal: this.#signal },
      {
        isOnTables: true,
        mayRegister: (agent, metadata) => this.#admit(agent, metadata) ?? true,
        answer: (agent, { action }) => void this.#hear(agent, action),
        onEvent: (event) => this.#pass(event),
        onStatus: (agent, status) => this.#takeStatus(agent, status),
      },
    )
  }

  get coordinator(): Coordinator {
    return this.#workers.coordinator
  }

  /** Sorted by name, so that sums have the same rounding in each run. */
  get sites(): readonly KnownSite[] {
    return this.#roster.present.toSorted((a, b) => (a.presence.name < b.presence.name ? -1 : 1))
  }

  /** How many sites a question can do without. */
  get spare(): number {
    const { length } = this.sites
    return Math.max(
      0,
      Math.min(liarsIn({ ...this.#parts, sites: length }), length - this.#sitesMin),
    )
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
    // It learns why with its next request.
    this.coordinator.notify(site.agent, { action: 'no-task', body: emptyBytes })
    this.#parts.onTurn?.({ worker: site.agent, is: 'left out', reason })
    this.#parts.onNote(`${nameOf(site)} is left out: it ${reason}`)
  }

  /** Takes back the sites that have failed a question, if they were heard since. */
  readmit(): void {
    for (const site of this.#roster.members)
      if (site.absence?.kind === 'late' && this.#isHere(site)) site.absence = undefined
  }

  /** Waits until each site is there again. */
  async awaitSites(): Promise<void> {
    const { clock, patienceMs, wanted, tell } = this.#parts
    const sinceMs = clock.monotonicMs()
    this.readmit()
    const away = () => this.sites.filter((site) => !this.#isHere(site))
    const count = () => this.sites.length - away().length
    const isOver = () => {
      const lost = away()
      if (lost.length === 0 || clock.monotonicMs() - sinceMs < patienceMs) return lost.length === 0
      const reason = `has been away for ${patienceMs / 1000} s`
      if (count() < this.#sitesMin) throw failed(`${lost.map(nameOf).join(', ')} ${reason}`)
      for (const site of lost) site.absence = { kind: 'left', reason }
      return true
    }
    // The user hears only of a longer wait.
    const signal = this.#signal
    await gather({ clock, signal }, { count, wanted, isOver, waitMs: 2_000 })
    if (!isOver()) await gather({ clock, signal, tell }, { count, wanted, isOver })
  }

  /** Resolves to why the site has given no answer, if it has not. */
  async ask(
    site: KnownSite,
    question: Pick<TaskQuestion, 'take' | 'task'>,
    mayGoOn = () => true,
  ): Promise<string | undefined> {
    const { patienceMs: waitMs, onTurn, tell } = this.#parts
    const { agent: worker } = site
    site.mayGoOn = mayGoOn
    onTurn?.({ worker, is: 'computing' })
    const times = { waitMs, awayMs: 0, limitMs: Infinity }
    const failure = await this.#workers.questions.ask(worker, { ...question, ...times })
    onTurn?.(turnEnd(worker, failure && 'gave no answer'))
    if (site.isBusy) tell({ kind: 'status', worker, status: { state: 'idle' } })
    site.isBusy = false
    if (failure !== undefined) site.isSilent = true
    return failure && `${nameOf(site)} ${failure.reason}`
  }

  [Symbol.dispose](): void {
    this.#workers[Symbol.dispose]()
  }

  #isHere({ agent, isSilent }: KnownSite): boolean {
    return this.coordinator.has(agent) && isSilent !== true
  }

  /** Returns why the site is refused, if it is. */
  #admit(agent: AgentId, metadata: Uint8Array): string | undefined {
    const { wanted } = this.#parts
    const [known, refusal] = [this.#roster.find(agent), this.#roster.refusals.get(agent)]
    const given = presenceOf(metadata)
    if (refusal !== undefined) return `this site is left out: it ${refusal}`
    if (given === undefined) return 'its registration is malformed'
    if (known === undefined && this.sites.length >= wanted)
      return `this training has its ${wanted} sites already`
    // Sites are named after their files by default, and those often have the same name.
    const isTaken = this.sites.some((other) => other.presence.name === given.name)
    const name = known?.presence.name ?? (isTaken ? `${given.name}-${agent.slice(-6)}` : given.name)
    const site: KnownSite = known ?? { agent, presence: given }
    if (given.run !== site.presence.run) Object.assign(site, { setup: undefined, fault: undefined })
    site.presence = { ...given, name }
    this.#welcome(site)
    return undefined
  }

  #welcome(site: KnownSite): void {
    site.isSilent = false
    if (site.absence?.kind !== 'late') this.#roster.admit(site, (one) => one.absence !== undefined)
  }

  #hear(agent: AgentId, action: string): void {
    const [site, refusal] = [this.#roster.find(agent), this.#roster.refusals.get(agent)]
    // With this, a site of protocol 2 announces itself.
    if (action === 'table-here') throw new Refusal(`this site ${otherVersion(2, protocolVersion)}`)
    if (refusal !== undefined)
      throw new Refusal(`this site is left out: it ${refusal}`, { reason: 'worker_not_accepted' })
    if (site !== undefined && this.coordinator.has(agent)) this.#welcome(site)
  }

  /** A round has hundreds of tasks, and the user hears of none. */
  #pass(event: CoordinatorEvent): void {
    if (event.kind === 'worker-registered' || event.kind === 'worker-lost') this.#parts.tell(event)
  }

  #takeStatus(agent: AgentId, { state, progress, detail = '' }: StatusUpdate): void {
    const { questions } = this.#workers
    const { wanted, rule, tell } = this.#parts
    const site = this.#roster.find(agent)
    if (site === undefined || site.absence?.kind === 'stopped') return
    if (state !== 'failed') {
      if (site.mayGoOn?.() === true) questions.advanced(agent)
      site.isBusy ||= progress !== undefined
      if (progress !== undefined)
        tell({ kind: 'status', worker: agent, status: { state, progress } })
      return
    }
    site.fault = detail.slice(0, faultLengthMax)
    // If enough others stay, it is left out when it has been away for long enough.
    const faulty = this.#roster.members.filter(({ fault }) => fault !== undefined).length
    const isNeeded =
      rule === undefined
        ? this.sites.length <= this.#sitesMin
        : faulty > Math.max(liarsIn({ ...this.#parts, sites: wanted }), wanted - this.#sitesMin)
    if (isNeeded)
      this.#failure.abort(failed(`${nameOf(site)} has left: ${site.fault}`, 'site_left'))
    else questions.drop(agent, `has left: ${site.fault}`)
  }
}

/** How many of the sites may lie. With masks, each can spoil the sum of its group. */
export function liarsIn(
  plan: Pick<RosterParts, 'isPrivate' | 'rule'> & { readonly sites: number },
): number {
  const { rule, isPrivate, sites } = plan
  return rule === undefined ? 0 : liarsAmong(isPrivate ? groupCount(sites) : sites)
}

export function nameOf({ presence, agent }: KnownSite): string {
  return `the site ${shown(presence.name)} (…${agent.slice(-6)})`
}

/** An error after which the training can go on. */
export function failed(message: string, reason?: string): LearningError {
  return new LearningError('LEARNING_SWARM_FAILED', message, { kind: 'recoverable', reason })
}
