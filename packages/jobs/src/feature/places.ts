// Finds the place that the option `at` names.

import { describeError, RecentMap } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { closed, jobError } from '../errors.ts'
import type { OwnPlace } from '../keeper/own-place.ts'
import type { WaitOptions } from '../options.ts'
import type { JobPlace } from '../place.ts'
import { BrokerPlaces, isBrokerAddress } from './broker-places.ts'
import type { JobsHost } from './host.ts'
import { PeerPlace } from './peer-place.ts'

const placesCachedMax = 1024

export class Places {
  readonly brokers: BrokerPlaces
  readonly #host: JobsHost
  readonly #own: OwnPlace
  /** A place that is dropped here goes on serving the jobs that have it. */
  readonly #others = new RecentMap<AgentId, JobPlace>(placesCachedMax)
  /** The places of other agents that have a line. */
  readonly #open = new Set<JobPlace>()
  #isClosed = false

  constructor(host: JobsHost, own: OwnPlace) {
    this.#host = host
    this.#own = own
    this.brokers = new BrokerPlaces(host)
  }

  /** Throws `JOB_INPUT` for a place that is unknown. */
  async of(
    at: string | undefined = this.#host.settings.jobs.at,
    wait: WaitOptions = {},
  ): Promise<JobPlace> {
    if (this.#isClosed) throw closed('agent')
    if (at === undefined) return this.#own
    if (isBrokerAddress(at)) return await this.brokers.of(at)
    const keeper = await this.#resolve(at, wait)
    if (this.#isClosed) throw closed('agent')
    if (keeper === this.#host.fabric.id) return this.#own
    const owner = { open: this.#open, isClosed: () => this.#isClosed }
    return this.#others.take(keeper, () => new PeerPlace(this.#host, keeper, owner))
  }

  async close(): Promise<void> {
    this.#isClosed = true
    const places = [this.#own, this.brokers, ...this.#open]
    await Promise.all(places.map((place) => place.close()))
  }

  async #resolve(at: string, { signal, timeoutMs }: WaitOptions): Promise<AgentId> {
    const { fabric } = this.#host
    try {
      if (at === fabric.name) return fabric.id
      await fabric.targets.whenResolved(at, { signal, timeoutMs, isDurable: true })
      return fabric.resolve(at)
    } catch (cause) {
      signal?.throwIfAborted()
      throw jobError('JOB_INPUT', `"at" names no place of queues: ${describeError(cause)}`, cause)
    }
  }
}
