// One experiment at a site: joins its agent, keeps the approved program running, and forgets that agent at the end.

import { resolve } from 'node:path'
import { backoffBoundMs, describeError, sleep } from '@myelin/base'
import { type AgentId, decodeJoinToken } from '@myelin/identity'
import { recordStart } from './experiment-history.ts'
import type { SitesHost } from './host.ts'
import { contactBackoff, restartPauseMs, stableMs, startsMax } from './limits.ts'
import { runProgram } from './program-process.ts'
import { detailOf, type Offer, type Progress } from './protocol.ts'
import type { SiteStore } from './site-store.ts'

export interface RunParts {
  readonly host: SitesHost
  readonly store: SiteStore
  /** The standing coordinator that has made the offer. */
  readonly from: AgentId
  onChange(): void
}

export class ExperimentRun {
  readonly from: AgentId
  offer: Offer
  progress: Progress = { state: 'joining' }
  /** Since when it has not been on offer, on the monotonic clock. */
  missingSinceMs: number | undefined
  hasEnded = false
  readonly #parts: RunParts
  readonly #stopped = new AbortController()
  readonly #ended: Promise<void>

  constructor(offer: Offer, parts: RunParts) {
    this.offer = offer
    this.from = parts.from
    this.#parts = parts
    this.#ended = this.#run()
  }

  /** A training that has resumed has a new token, and may have other addresses. */
  renew(offer: Offer): void {
    const token = decodeJoinToken(offer.token ?? '')
    if (offer.token !== this.offer.token && token.ok && token.value.issuer === offer.trainer) {
      const { addresses, staticKey } = token.value
      this.#parts.host.fabric.learn({ agent: offer.trainer, addresses, staticKey })
    }
    this.offer = { ...offer, token: offer.token ?? this.offer.token }
  }

  /** Resolves when the program has ended, and the agent of the experiment is forgotten. */
  stop(): Promise<void> {
    this.#stopped.abort()
    return this.#ended
  }

  async #run(): Promise<void> {
    const { host, store, onChange } = this.#parts
    const recordEnd = await recordStart(this.offer, this.#parts)
    const last = await this.#work().catch(
      (error: unknown): Progress => ({ state: 'failed', detail: detailOf(describeError(error)) }),
    )
    await forgetTrainer(host, store).catch((error: unknown) =>
      host.logger.log('warn', 'site-failed', { reason: describeError(error) }),
    )
    const isStopped = this.#stopped.signal.aborted
    await recordEnd(isStopped ? { state: 'stopped', detail: this.progress.detail } : last)
    Object.assign(this, { progress: last, hasEnded: true })
    const { trainer: agent, name: program, digest } = this.offer
    const state = isStopped ? 'stopped' : last.state
    host.logger.log('info', 'experiment-ended', { agent, program, digest, state })
    onChange()
  }

  async #work(): Promise<Progress> {
    const { host, store } = this.#parts
    const { clock, home, fabric, logger } = host
    const { signal } = this.#stopped
    const { trainer, name, digest } = this.offer
    await this.#join()
    for (let starts = 1; ; starts += 1) {
      const [site, stored] = [await store.site(), await store.program({ name, digest })]
      if (site === undefined || home.path === undefined || stored?.state !== 'approved')
        return { state: 'failed', detail: 'the program is not approved' }
      const start = {
        home: resolve(home.path),
        trainer,
        terms: site.terms,
      }
      const startedMs = clock.monotonicMs()
      logger.log('info', 'experiment-started', { agent: trainer, program: name, digest })
      this.#set({ state: 'running' })
      const { outcome, detail } = await runProgram(
        { ...start, program: stored.program, launch: store.launchOf(site) },
        signal,
      )
      if (outcome !== 'crashed') return { state: outcome, detail }
      signal.throwIfAborted()
      if (clock.monotonicMs() - startedMs > stableMs) starts = 1
      if (starts >= startsMax) return { state: 'failed', detail: `${detail}, ${starts} times` }
      this.#set({ state: 'restarting', detail })
      // The session would outlast the process, and hide its end from the training.
      await fabric.disconnect(trainer)
      await sleep(clock, restartPauseMs, signal)
    }
  }

  async #join(): Promise<void> {
    const { host, store } = this.#parts
    const { signal } = this.#stopped
    const { trainer } = this.offer
    await forgetTrainer(host, store)
    // Joining would change the roles of a known peer, and the end of the experiment would forget it.
    const isKnown = host.home.trust.get(trainer) !== undefined || host.core.isPinned(trainer)
    if (trainer === host.fabric.id || isKnown)
      throw new Error('the site trusts the agent of this training already; train in another --home')
    for (let failures = 1; ; failures += 1) {
      const { token = '' } = this.offer
      const decoded = decodeJoinToken(token)
      if (!decoded.ok || decoded.value.issuer !== trainer || decoded.value.isSwarm)
        throw new Error('the token is not one of this training')
      await store.saveTrainer(trainer)
      try {
        await host.core.useJoinToken(token, { roles: ['coordinator'], signal })
        return
      } catch (error) {
        if (signal.aborted || Object(error).code === 'NODE_JOIN') throw error
        this.#set({ state: 'joining', detail: detailOf(describeError(error)) })
      }
      await sleep(host.clock, backoffBoundMs(failures, contactBackoff), signal)
    }
  }

  #set(progress: Progress): void {
    this.progress = progress
    this.#parts.onChange()
  }
}

/** Also after a crash of the agent. */
export async function forgetTrainer(host: SitesHost, store: SiteStore): Promise<void> {
  const trainer = await store.trainer()
  if (trainer === undefined) return
  await host.core.forgetJoined(trainer)
  await store.saveTrainer(undefined)
}
