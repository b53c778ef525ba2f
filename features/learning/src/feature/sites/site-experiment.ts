// A training at standing sites, as its command sees it. The standing agent carries the program and a token to
// each site. The training itself runs between the sites and the agent of the command, as any other does.

import { hexEncode, sleep } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { type CommandHost, printable } from '@myelin/command'
import type { AgentId } from '@myelin/identity'
import { LearningError } from '../../errors.ts'
import type { TrainingAgent } from '../host.ts'
import type { SiteAgent } from './commands/site-agent.ts'
import { type ExperimentPlan, openStandingAgent, savePlan } from './experiment-plan.ts'
import { contactBackoff, graceMs, tokenLifetimeMs } from './limits.ts'
import type { ExperimentTerms, SiteState } from './methods.ts'
import { idOf } from './program.ts'
import { isReady, removedDetail } from './protocol.ts'
import { stateText } from './site-words.ts'
import { tokenAddresses } from './training-addresses.ts'

export interface ExperimentParts {
  readonly host: CommandHost
  readonly home: string
  /** With fewer sites, the training cannot go on. */
  readonly sitesMin: number
  readonly signal: AbortSignal
  /** `line` is for programs, and `text` for people. */
  show(line: object, text: string): void
}

export class SiteExperiment {
  readonly #plan: ExperimentPlan
  readonly #parts: ExperimentParts
  readonly #run = hexEncode(systemRandom.fill(new Uint8Array(16)))
  readonly #states = new Map<AgentId, SiteState>()
  readonly #failed = new AbortController()
  readonly #closed = new AbortController()
  readonly #begun = Promise.withResolvers<void>()
  #agent: SiteAgent | undefined
  #offering: Promise<void> | undefined
  /** Aborts when the command is stopped, or too few sites are left. */
  readonly signal: AbortSignal
  #trainer: TrainingAgent | undefined

  constructor(plan: ExperimentPlan, parts: ExperimentParts) {
    this.#plan = plan
    this.#parts = parts
    this.signal = AbortSignal.any([parts.signal, this.#failed.signal])
  }

  /** Resolves when enough sites are ready. It has no time limit, since people have to approve the program. */
  async gather(trainer: TrainingAgent): Promise<void> {
    const { program, announce } = this.#plan
    const { sitesMin, show } = this.#parts
    this.#trainer = trainer
    await savePlan(this.#parts.home, this.#plan)
    const addresses = tokenAddresses(trainer.addresses, announce)
    const sites = []
    for (const { agent } of this.#plan.sites) {
      const token = await trainer.invite({
        roles: ['worker'],
        addresses,
        lifetimeMs: tokenLifetimeMs,
      })
      sites.push({ agent, token })
    }
    const id = idOf(program)
    show({ event: 'program', ...id }, `offering ${id.name} with the SHA-256 ${id.digest}`)
    const terms = { trainer: trainer.id, run: this.#run, program, sites, sitesMin, hasBegun: false }
    this.#offering = this.#keepOffering(terms).catch((error) => this.#failed.abort(error))
    this.signal.throwIfAborted()
    this.signal.addEventListener('abort', () => this.#begun.reject(this.signal.reason))
    await this.#begun.promise
  }

  /** How many sites the first round can count on. */
  get ready(): number {
    return [...this.#states.values()].filter(({ state }) => isReady(state)).length
  }

  /** The error of the training names no site, and this one does. */
  explain(error: unknown): unknown {
    return this.#failed.signal.aborted ? this.#failed.signal.reason : error
  }

  /** After a stop by the user, the sites wait a while for the training to resume. */
  async close(): Promise<void> {
    if (!this.#parts.signal.aborted)
      await this.#agent
        ?.call('site-dismiss', { run: this.#run }, AbortSignal.timeout(graceMs))
        .catch(() => {})
    this.#closed.abort()
    await this.#offering
  }

  async #keepOffering(first: ExperimentTerms): Promise<void> {
    const { host, show } = this.#parts
    const { signal } = this.#closed
    let [terms, isAway] = [first, false]
    while (!signal.aborted) {
      try {
        await using agent = await openStandingAgent(host, this.#plan.agentHome)
        this.#agent = agent
        for await (const event of await agent.follow('site-offer', terms, signal)) {
          isAway = false
          if (event.event === 'site') this.#take(event)
          else {
            terms = { ...terms, hasBegun: true }
            this.#begun.resolve()
          }
        }
      } catch (error) {
        const { code, kind } = Object(error)
        const isGone = /^(?:CLI_HOME|NODE_DAEMON_ABSENT)$/.test(code) || kind === 'recoverable'
        if (signal.aborted) return
        if (!isGone) throw error
        if (!isAway) show({ event: 'agent-away' }, 'your agent has stopped; waiting for it')
        isAway = true
      }
      await sleep(systemClock, contactBackoff.firstMs, signal).catch(() => {})
    }
  }

  #take({ agent, state, detail }: SiteState): void {
    const { sitesMin, show } = this.#parts
    const { sites } = this.#plan
    const textOf = (one: SiteState) =>
      `${printable(sites.find((site) => site.agent === one.agent)?.name ?? '', 64)} ${stateText(one)}`
    const one = { agent, state, detail }
    this.#states.set(agent, one)
    // The training has an agent of its own, which the site may have joined already.
    if (detail === removedDetail)
      this.#trainer?.trust.remove(agent).catch((error: unknown) => this.#failed.abort(error))
    show(
      { event: 'site', site: sites.find((site) => site.agent === agent)?.name, ...one },
      textOf(one),
    )
    const lost = [...this.#states.values()].filter(({ state }) =>
      /^(?:rejected|refused|failed)$/.test(state),
    )
    if (sites.length - lost.length >= sitesMin) return
    const message = `the training needs ${sitesMin} of its ${sites.length} sites, but ${lost.map(textOf).join('; ')}`
    this.#failed.abort(new LearningError('LEARNING_SWARM_FAILED', message))
  }
}
