// The brokers that an agent has opened. Their code is loaded with the first.

import { describeError, withDeadline } from '@myelin/base'
import type { HealthLine } from '@myelin/feature'
import { AgentKeys } from '@myelin/identity'
import type { BrokerBackend } from '../brokers/broker-backend.ts'
import type { Overview } from '../overview.ts'
import { signingInTurns } from '../result-signing.ts'
import type { JobsHost } from './host.ts'
import { isBrokerAddress } from './names.ts'
import { allows, deedRules, trustedPeers } from './rights.ts'

/** How long health waits for new figures, in ms. A whole report may take two seconds. */
const refreshMs = 1200

export class BrokerBackends {
  readonly #host: JobsHost
  readonly #opening = new Map<string, Promise<BrokerBackend>>()
  readonly #open = new Map<string, BrokerBackend>()
  /** Why the broker of the settings cannot be opened. */
  #refusal: string | undefined
  #isClosed = false

  constructor(host: JobsHost) {
    this.#host = host
  }

  /** One that could not be opened is tried again by the next call. */
  of(url: string): Promise<BrokerBackend> {
    const known = this.#opening.get(url)
    if (known !== undefined) return known
    const opening = this.#openAt(url)
    this.#opening.set(url, opening)
    opening.catch(() => this.#opening.delete(url))
    return opening
  }

  get open(): readonly BrokerBackend[] {
    return [...this.#open.values()]
  }

  get byAddress(): ReadonlyMap<string, BrokerBackend> {
    return this.#open
  }

  /** As of the last call of `health`. */
  get overviews(): readonly Overview[] {
    return this.open.flatMap(({ overview }) => overview.last ?? [])
  }

  async health(): Promise<readonly HealthLine[]> {
    const terms = { clock: this.#host.clock, timeoutMs: refreshMs, what: 'the broker' }
    if (this.#opening.size > 0 || isBrokerAddress(this.#host.settings.jobs.at ?? ''))
      await withDeadline(this.#refresh(), terms).catch(() => {})
    if (this.#refusal === undefined) return this.#linkHealth()
    const mend = 'correct the settings jobs.at and jobs.keyFile, or those of the broker'
    return [{ check: 'broker', state: 'fault', says: this.#refusal, mend }, ...this.#linkHealth()]
  }

  /** It opens the broker of the settings, so that an agent without jobs of its own can watch that. */
  async #refresh(): Promise<void> {
    const { at = '' } = this.#host.settings.jobs
    if (isBrokerAddress(at) && !this.#isClosed)
      this.#refusal = await this.of(at).then(() => undefined, describeError)
    await Promise.all(this.open.map(({ overview }) => overview.refresh()))
  }

  #linkHealth(): readonly HealthLine[] {
    return this.open.flatMap(({ link: { trouble, loss, broker } }): HealthLine[] => {
      const check = 'broker'
      const mend =
        'check that the broker runs, and its address; the queues then go on by themselves'
      if (trouble !== undefined) return [{ check, state: 'fault', says: trouble, mend }]
      const again = 'submit them again, and check the disk and the replicas of the broker'
      const warnings = [...(loss ? [{ says: loss, mend: again }] : []), ...broker.warnings]
      if (warnings.length === 0) return [{ check, state: 'ok', says: `${broker.title} answers` }]
      return warnings.map((warning) => ({ check, state: 'warning', ...warning }))
    })
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.allSettled(this.#opening.values())
    await Promise.all(this.open.map((backend) => backend.close()))
  }

  async #openAt(url: string): Promise<BrokerBackend> {
    const { fabric, home, settings, clock, random, logger } = this.#host
    const { keyFile, leaseMs } = settings.jobs
    const self = fabric.id
    const { openBroker } = await import('../brokers/open-broker.ts')
    const backend = await openBroker(url, {
      self,
      keyFile,
      leaseMs,
      clock,
      random,
      logger,
      credentials: this.#host.core.credentials,
      sign: signingInTurns(home.keys, clock),
      signsResults: home.keys instanceof AgentKeys,
      mayGive: (agent, queue) =>
        allows(this.#host, { agent, right: 'give', queue, isInBroker: true }),
      pass: () => this.#host.core.record().pass,
      rules: deedRules(this.#host),
      peers: trustedPeers(this.#host),
    })
    this.#open.set(url, backend)
    return backend
  }
}
