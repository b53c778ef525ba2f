// Finds the backend that the option `at` names.

import { describeError, RecentMap } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { QueueBackend } from '../backend.ts'
import { closed, jobError } from '../errors.ts'
import type { LocalBackend } from '../keeper/local-backend.ts'
import type { ManagedBackend } from '../keeper/queue-operations.ts'
import type { WaitOptions } from '../options.ts'
import { BrokerBackends } from './broker-backends.ts'
import type { JobsHost } from './host.ts'
import { isBrokerAddress } from './names.ts'
import { PeerBackend } from './peer-backend.ts'
import { PeerSource } from './peer-source.ts'

const backendsCachedMax = 1024

export class Backends {
  readonly brokers: BrokerBackends
  readonly #host: JobsHost
  readonly #own: LocalBackend
  /** A backend that is dropped here goes on serving the jobs that have it. */
  readonly #others = new RecentMap<AgentId, ManagedBackend>(backendsCachedMax)
  /** The backends of other agents that have a stream. */
  readonly #open = new Set<QueueBackend>()
  #isClosed = false

  constructor(host: JobsHost, own: LocalBackend) {
    this.#host = host
    this.#own = own
    this.brokers = new BrokerBackends(host)
  }

  /** Throws `JOB_INPUT` for a backend that is unknown. */
  async of(
    at: string | undefined = this.#host.settings.jobs.at,
    wait: WaitOptions = {},
  ): Promise<ManagedBackend> {
    if (this.#isClosed) throw closed('agent')
    if (at === undefined) return this.#own
    if (isBrokerAddress(at)) return await this.brokers.of(at)
    const keeper = await this.#resolve(at, wait)
    if (this.#isClosed) throw closed('agent')
    if (keeper === this.#host.fabric.id) return this.#own
    const host = this.#host
    const open = (): PeerBackend =>
      new PeerBackend(host, keeper, {
        open: this.#open,
        isClosed: () => this.#isClosed,
        serve: (consumer) => new PeerSource({ host, keeper, consumer, search: undefined }),
      })
    return this.#others.take(keeper, open)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    const backends = [this.#own, this.brokers, ...this.#open]
    await Promise.all(backends.map((backend) => backend.close()))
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
