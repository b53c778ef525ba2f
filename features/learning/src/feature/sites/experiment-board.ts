// The experiments that a coordinator offers its sites. Each lasts as long as the command that has started it,
// so nothing is stored. Tokens are held back until enough sites are ready, and a site gets only one at a time:
// otherwise two experiments could each hold some sites, and wait for the others.

import { hexEncode, sleep } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { NodeError, parameterFault } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { SitesHost } from './host.ts'
import { awayMs, experimentsMax, pollMs, reviewMs } from './limits.ts'
import type { ExperimentEvent, ExperimentTerms, SiteState } from './methods.ts'
import { idOf, type ProgramId } from './program.ts'
import {
  decodeJson,
  detailOf,
  encodeJson,
  isReady,
  type Offer,
  type Report,
  removedDetail,
  requestCheck,
} from './protocol.ts'

const noSiteDetail =
  'its agent is connected, but asks for no experiment; has it run "myelin site join"?'

interface Presence {
  reports: readonly Report[]
  polls: number
  lastMs: number
}

interface Experiment extends ExperimentTerms {
  readonly id: ProgramId
  readonly present: Map<AgentId, Presence>
  hasBegun: boolean
}

export class ExperimentBoard {
  readonly #host: SitesHost
  readonly #open = new Set<Experiment>()
  /** The last ones, so that their sites learn of the end. */
  #over: readonly Experiment[] = []
  readonly #closing = new AbortController()
  #changed = new AbortController()

  constructor(host: SitesHost) {
    this.#host = host
  }

  get experiments(): readonly ExperimentTerms[] {
    return [...this.#open]
  }

  /** Offers an experiment until `signal` aborts, and yields what changes at its sites. */
  async *offer(terms: ExperimentTerms, signal: AbortSignal): AsyncGenerator<ExperimentEvent> {
    for (const other of this.#open) if (other.trainer === terms.trainer) this.#open.delete(other)
    if (this.#open.size >= experimentsMax)
      throw parameterFault(`this agent has ${experimentsMax} experiments; wait for one to end`)
    const experiment: Experiment = { ...terms, id: idOf(terms.program), present: new Map() }
    this.#over = this.#over.filter(({ trainer }) => trainer !== terms.trainer)
    this.#open.add(experiment)
    this.#announce()
    const sent = new Map<AgentId, string>()
    const { clock } = this.#host
    const offeredMs = clock.monotonicMs()
    let hasSentBegin = false
    try {
      while (!signal.aborted && this.#open.has(experiment)) {
        this.#refuseIfRevoked()
        const states = terms.sites.map(({ agent }) => this.#stateOf(agent, experiment))
        const ready = states.filter(({ state }) => isReady(state))
        if (!experiment.hasBegun && ready.length >= terms.sitesMin) {
          experiment.hasBegun = true
          this.#announce()
        }
        // A connected site needs a moment for its first report.
        const isEarly = clock.monotonicMs() - offeredMs < awayMs
        for (const one of states.filter(({ state }) => !isEarly || state !== 'away')) {
          if (sent.get(one.agent) !== JSON.stringify(one)) yield { event: 'site', ...one }
          sent.set(one.agent, JSON.stringify(one))
        }
        if (experiment.hasBegun && !hasSentBegin) {
          hasSentBegin = true
          yield { event: 'begun' }
        }
        await sleep(clock, reviewMs, signal).catch(() => {})
      }
    } finally {
      this.#open.delete(experiment)
      this.#announce()
    }
  }

  /** Its sites stop at once, and do not wait for it to resume. */
  end(run: string): void {
    const experiment = [...this.#open].find((one) => one.run === run)
    if (experiment === undefined) return
    this.#open.delete(experiment)
    this.#over = [...this.#over, experiment].slice(-experimentsMax)
    this.#announce()
  }

  async answer(from: AgentId, payload: unknown, signal: AbortSignal): Promise<Uint8Array> {
    const request = decodeJson(requestCheck, payload)
    if (request === undefined) return encodeJson({ fault: 'request_malformed' })
    if (request.action === 'program')
      return encodeJson({
        program: this.#naming(from).find(({ run }) => run === request.run)?.program,
      })
    const { clock } = this.#host
    const visits = this.#naming(from).map(({ present }) => {
      const visit = present.get(from) ?? { reports: [], polls: 0, lastMs: 0 }
      present.set(from, visit)
      return visit
    })
    for (const visit of visits)
      Object.assign(visit, { reports: request.reports, polls: visit.polls + 1 })
    try {
      const untilMs = clock.monotonicMs() + pollMs
      for (;;) {
        const answer = this.#offersFor(from)
        const leftMs = untilMs - clock.monotonicMs()
        const ended = AbortSignal.any([signal, this.#closing.signal])
        if (answer.version !== request.known || leftMs <= 0 || ended.aborted)
          return encodeJson(answer)
        await sleep(clock, leftMs, AbortSignal.any([ended, this.#changed.signal])).catch(() => {})
      }
    } finally {
      for (const visit of visits)
        Object.assign(visit, { polls: visit.polls - 1, lastMs: clock.monotonicMs() })
    }
  }

  /** Answers the polls, because the agent waits for its handlers before it closes. */
  close(): void {
    this.#closing.abort()
  }

  /** The sites would only be away, and the training would wait for them. */
  #refuseIfRevoked(): void {
    const { fabric, core } = this.#host
    const { own } = core.credentials
    if (own === undefined || core.credentials.check(fabric.id, own) !== 'certificate_revoked')
      return
    const message =
      'the certificate of your agent is revoked, so the sites refuse its training; enrol again with a new token, and resume the training'
    throw new NodeError('NODE_CERTIFICATE', message, { kind: 'usage' })
  }

  #announce(): void {
    this.#changed.abort()
    this.#changed = new AbortController()
  }

  #naming(site: AgentId, among: Iterable<Experiment> = this.#open): Experiment[] {
    return [...among].filter(({ sites }) => sites.some(({ agent }) => agent === site))
  }

  #offersFor(site: AgentId): { readonly version: string; readonly offers: readonly Offer[] } {
    const offers = this.#naming(site, [...this.#open, ...this.#over]).map((experiment): Offer => {
      const { trainer, run, id, sites } = experiment
      const { token } = sites.find(({ agent }) => agent === site) ?? {}
      const isOver = !this.#open.has(experiment)
      return { trainer, run, ...id, isOver, ...(this.#holderOf(site) === experiment && { token }) }
    })
    return { version: hexEncode(sha256(encodeJson(offers))), offers }
  }

  /** The experiment whose token the site gets. One that it cannot run does not keep it from others. */
  #holderOf(site: AgentId): Experiment | undefined {
    const stateIn = (one: Experiment) => reportOf(site, one)?.state ?? ''
    const begun = this.#naming(site).filter(({ hasBegun }) => hasBegun)
    return (
      begun.find((one) => /^(?:joining|running|restarting)$/.test(stateIn(one))) ??
      begun.find((one) => stateIn(one) === 'ready')
    )
  }

  #stateOf(agent: AgentId, experiment: Experiment): SiteState {
    const { clock } = this.#host
    if (this.#host.judge.isShut(agent)) return { agent, state: 'failed', detail: removedDetail }
    const visit = experiment.present.get(agent)
    const report = reportOf(agent, experiment)
    const isHere =
      visit !== undefined && (visit.polls > 0 || clock.monotonicMs() - visit.lastMs < awayMs)
    const isNoSite = visit === undefined && this.#host.fabric.isConnected(agent)
    if (isNoSite) return { agent, state: 'away', detail: noSiteDetail }
    if (report === undefined || !isHere) return { agent, state: 'away' }
    const isTaken = (this.#holderOf(agent) ?? experiment) !== experiment
    if (report.state === 'ready' && isTaken) return { agent, state: 'busy' }
    return { agent, state: report.state, ...(report.detail && { detail: detailOf(report.detail) }) }
  }
}

function reportOf(site: AgentId, { present, run }: Experiment): Report | undefined {
  return present.get(site)?.reports.find((report) => report.run === run)
}
