// The brokers that an agent has opened. Their code is loaded with the first.

import type { HealthLine } from '@myelin/feature'
import type { BrokerBackend } from '../brokers/broker-backend.ts'
import { signingInTurns } from '../result-signing.ts'
import type { JobsHost } from './host.ts'
import { resourceOf, workType } from './names.ts'

export const isBrokerAddress = (at: string): boolean => /^[a-z]+:\/\//i.test(at)

export class BrokerBackends {
  readonly #host: JobsHost
  readonly #opening = new Map<string, Promise<BrokerBackend>>()
  readonly #open = new Set<BrokerBackend>()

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

  health(): readonly HealthLine[] {
    return [...this.#open].flatMap(({ link: { trouble, loss, broker } }): HealthLine[] => {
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
    await Promise.allSettled(this.#opening.values())
    await Promise.all(Array.from(this.#open, (backend) => backend.close()))
  }

  async #openAt(url: string): Promise<BrokerBackend> {
    const { fabric, home, settings, clock, random, logger, judge } = this.#host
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
      sign: signingInTurns(home.keys, clock),
      mayGive: (agent, queue) =>
        agent === self || judge.gateOf(agent)?.hears(workType, resourceOf(queue)) === 'allowed',
      mayWork: (agent, queue) =>
        agent === self || judge.gateOf(agent)?.maySend(workType, resourceOf(queue)) === true,
    })
    this.#open.add(backend)
    return backend
  }
}
