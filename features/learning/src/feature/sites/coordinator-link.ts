// A site's poll of one coordinator: it reports the site's states, and brings the experiments on offer.

import { isDeepStrictEqual } from 'node:util'
import { backoffBoundMs, describeError, sleep } from '@myelin/base'
import type { Check } from '@myelin/base/check'
import type { AgentId } from '@myelin/identity'
import type { SitesHost } from './host.ts'
import { contactBackoff, pollGapMs, pollMs } from './limits.ts'
import { siteType } from './names.ts'
import { idOf, isSameProgram, type Program, programFault } from './program.ts'
import {
  decodeJson,
  encodeJson,
  type Offer,
  offersCheck,
  programAnswerCheck,
  type Report,
  type SiteRequest,
} from './protocol.ts'

export class CoordinatorLink {
  readonly agent: AgentId
  /** From the last answer. They stay while the coordinator is away. */
  offers: readonly Offer[] = []
  /** Why the last poll has failed. */
  problem: string | undefined
  /** Whether the coordinator has answered since the last failure. */
  isConnected = false
  readonly #host: SitesHost
  readonly #stopped = new AbortController()
  #reports: readonly Report[] = []
  #outdated = new AbortController()

  /** The next poll waits for `onPoll`, which is also called after a failure, and never rejects. */
  constructor(host: SitesHost, agent: AgentId, onPoll: (link: CoordinatorLink) => Promise<void>) {
    this.#host = host
    this.agent = agent
    void this.#keepPolling(onPoll)
  }

  report(reports: readonly Report[]): void {
    if (isDeepStrictEqual(reports, this.#reports)) return
    this.#reports = reports
    this.#outdated.abort()
  }

  /** Rejects unless the program is acceptable, and has the name and the digest of the offer. */
  async fetchProgram(offer: Offer): Promise<Program> {
    const request = { action: 'program', run: offer.run } as const
    const { program } = await this.#ask(request, programAnswerCheck, this.#stopped.signal)
    if (program === undefined) throw new Error('the coordinator does not have it')
    const fault = programFault(program)
    if (fault !== undefined) throw new Error(fault)
    if (!isSameProgram(idOf(program), offer)) throw new Error('it has another digest')
    return program
  }

  stop(): void {
    this.#stopped.abort()
  }

  async #keepPolling(onPoll: (link: CoordinatorLink) => Promise<void>): Promise<void> {
    const { signal } = this.#stopped
    let known: string | undefined
    for (let failures = 0; !signal.aborted; ) {
      this.#outdated = new AbortController()
      const ended = AbortSignal.any([signal, this.#outdated.signal])
      try {
        const request = { action: 'poll', known, reports: this.#reports } as const
        const { version, offers } = await this.#ask(request, offersCheck, ended)
        Object.assign(this, { offers, problem: undefined, isConnected: true })
        ;[known, failures] = [version, 0]
        if (!signal.aborted) await onPoll(this)
      } catch (error) {
        if (!ended.aborted) {
          Object.assign(this, { problem: describeError(error), isConnected: false })
          ;[known, failures] = [undefined, failures + 1]
          await onPoll(this)
        }
      }
      const pauseMs = failures === 0 ? pollGapMs : backoffBoundMs(failures, contactBackoff)
      await sleep(this.#host.clock, pauseMs, signal).catch(() => {})
    }
  }

  async #ask<Answer>(
    request: SiteRequest,
    check: Check<Answer>,
    signal: AbortSignal,
  ): Promise<Answer> {
    const options = { signal, stallMs: 2 * pollMs }
    const { payload } = await this.#host.fabric.request(
      this.agent,
      siteType,
      encodeJson(request),
      options,
    )
    const answer = decodeJson(check, payload)
    if (answer === undefined) throw new Error('the answer of the coordinator cannot be read')
    return answer
  }
}
