// A site in a running agent. It compares what its coordinators offer with what its owner has approved, and runs
// one experiment at a time. Each review starts from the stored state, so a restart needs no special case.

import { describeError, KeyedMutex, type Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { CoordinatorLink } from './coordinator-link.ts'
import { ExperimentRun, forgetTrainer } from './experiment-run.ts'
import type { SitesHost } from './host.ts'
import { abandonedMs, contactBackoff, displacedMs, graceMs, reviewMs } from './limits.ts'
import { siteType } from './names.ts'
import { isSameProgram, type ProgramId } from './program.ts'
import type { ProgramList } from './program-list.ts'
import type { Offer, Progress } from './protocol.ts'
import type { SiteStore } from './site-store.ts'

export interface OfferedExperiment extends ProgramId, Progress {
  readonly from: AgentId
}

export class SiteRunner {
  /** Why the last review has failed. */
  problem: string | undefined
  experiments: readonly OfferedExperiment[] = []
  readonly links = new Map<AgentId, CoordinatorLink>()
  readonly #host: SitesHost
  readonly #store: SiteStore
  readonly #programs: ProgramList
  readonly #mutex = new KeyedMutex<SiteRunner>()
  /** How experiments have ended here, while they are on offer. */
  readonly #ended = new Map<string, Progress>()
  #run: ExperimentRun | undefined
  #timer: Timer | undefined
  #isStopped = false

  constructor(host: SitesHost, store: SiteStore, programs: ProgramList) {
    this.#host = host
    this.#store = store
    this.#programs = programs
  }

  get isRunning(): boolean {
    return this.#run?.hasEnded === false
  }

  /** Never rejects. With `restarts`, a running program begins again with the present terms. */
  review({ restarts = false } = {}): Promise<void> {
    return this.#mutex.run(this, async () => {
      try {
        if (restarts) await this.#stopRun()
        // Other terms may let the site take part after all.
        for (const [key, { state }] of restarts ? this.#ended : [])
          if (state === 'refused' || state === 'failed') this.#ended.delete(key)
        if (!this.#isStopped) await this.#review()
        this.problem = undefined
      } catch (error) {
        // Nothing runs on terms or approvals that cannot be read.
        await this.#stopRun()
        this.problem = describeError(error)
        const failed = { state: 'failed', detail: 'the site cannot read its files' } as const
        for (const link of this.links.values())
          link.report(link.offers.map(({ run }) => ({ run, ...failed })))
        this.#reviewIn(contactBackoff.maxMs)
      }
    })
  }

  stop(): Promise<void> {
    this.#isStopped = true
    this.#timer?.cancel()
    for (const link of this.links.values()) link.stop()
    return this.#mutex.run(this, () => this.#stopRun())
  }

  async #review(): Promise<void> {
    await this.#updateLinks()
    await this.#reviewRun()
    if (this.#run === undefined) await forgetTrainer(this.#host, this.#store)
    const experiments: OfferedExperiment[] = []
    const offered = new Set<string>()
    for (const link of this.links.values()) {
      const reports = []
      for (const offer of link.offers.filter(({ isOver }) => !isOver)) {
        const progress = await this.#advance(link, offer)
        offered.add(keyOf(link.agent, offer))
        reports.push({ run: offer.run, ...progress })
        experiments.push({ from: link.agent, name: offer.name, digest: offer.digest, ...progress })
      }
      link.report(reports)
    }
    for (const key of this.#ended.keys()) if (!offered.has(key)) this.#ended.delete(key)
    this.experiments = experiments
    if (this.#run?.missingSinceMs !== undefined) this.#reviewIn(reviewMs)
  }

  async #updateLinks(): Promise<void> {
    const { coordinators = [] } = (await this.#store.site()) ?? {}
    const wanted = coordinators.map(({ agent }) => agent)
    for (const [agent, link] of this.links) {
      if (wanted.includes(agent)) continue
      link.stop()
      this.links.delete(agent)
    }
    for (const agent of wanted)
      if (!this.links.has(agent) && !this.#isStopped)
        this.links.set(agent, new CoordinatorLink(this.#host, agent, (link) => this.#take(link)))
  }

  /** Fetches the programs that the site does not know. They are only stored. */
  async #take(link: CoordinatorLink): Promise<void> {
    for (const offer of link.isConnected ? link.offers : []) {
      const key = keyOf(link.agent, offer)
      try {
        if (offer.isOver || this.#ended.has(key) || (await this.#store.program(offer))) continue
        const program = await link.fetchProgram(offer)
        if (!this.links.has(link.agent) || this.#isStopped) return
        const needed = [...this.links.values()].flatMap(({ offers }) => offers)
        await this.#programs.receive(program, link.agent, needed)
      } catch (error) {
        if (Object(error).kind === 'recoverable') continue
        this.#host.logger.log('warn', 'site-failed', { reason: describeError(error) })
        const detail = 'the site cannot take the program; see its log'
        this.#ended.set(key, { state: 'failed', detail })
      }
    }
    await this.review()
  }

  async #reviewRun(): Promise<void> {
    const run = this.#run
    if (run === undefined) return
    const link = this.links.get(run.from)
    const offer = link?.offers.find((one) => this.#isRunning(run.from, one))
    if (run.hasEnded) this.#ended.set(keyOf(run.from, run.offer), run.progress)
    const isApproved = (await this.#store.program(run.offer))?.state === 'approved'
    const isShut = this.#host.judge.isShut(run.offer.trainer) || this.#hasLostRight(run.from)
    if (run.hasEnded || link === undefined || !isApproved || isShut) return await this.#stopRun()
    if (offer?.isOver === false) {
      run.renew(offer)
      run.missingSinceMs = undefined
      return
    }
    run.missingSinceMs ??= this.#host.clock.monotonicMs()
    if (this.#missingMs() > (offer ? graceMs : abandonedMs)) await this.#stopRun()
  }

  /** A coordinator that is only away, or whose certificate has lapsed, keeps its experiment. */
  #hasLostRight(coordinator: AgentId): boolean {
    const { judge } = this.#host
    return judge.isShut(coordinator) || judge.gateOf(coordinator)?.mayReceive(siteType) === false
  }

  /** Starts the experiment if its time has come. */
  async #advance(link: CoordinatorLink, offer: Offer): Promise<Progress> {
    const from = link.agent
    const ended = this.#ended.get(keyOf(from, offer))
    if (ended !== undefined) return ended
    if (this.#run !== undefined && this.#isRunning(from, offer)) return this.#run.progress
    const state = (await this.#store.program(offer))?.state
    if (state !== 'approved') return { state: state === 'rejected' ? 'rejected' : 'approval' }
    if (this.#run !== undefined && this.#missingMs() < displacedMs) return { state: 'busy' }
    if (offer.token === undefined || !link.isConnected) return { state: 'ready' }
    await this.#stopRun()
    const onChange = () => void this.review()
    this.#run = new ExperimentRun(offer, { host: this.#host, store: this.#store, from, onChange })
    return this.#run.progress
  }

  #isRunning(from: AgentId, offer: Offer): boolean {
    const run = this.#run
    return (
      run?.from === from && run.offer.trainer === offer.trainer && isSameProgram(run.offer, offer)
    )
  }

  #missingMs(): number {
    const nowMs = this.#host.clock.monotonicMs()
    return nowMs - (this.#run?.missingSinceMs ?? nowMs)
  }

  async #stopRun(): Promise<void> {
    await this.#run?.stop()
    this.#run = undefined
  }

  #reviewIn(delayMs: number): void {
    this.#timer?.cancel()
    if (!this.#isStopped) this.#timer = this.#host.clock.setTimer(delayMs, () => void this.review())
  }
}

function keyOf(from: AgentId, { run }: Offer): string {
  return `${from}/${run}`
}
