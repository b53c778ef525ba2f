// The queues of another agent. One line carries all calls, and ends when it is idle.

import { MyelinError, type Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { closed, jobError } from '../errors.ts'
import { lineIdleMs } from '../limits.ts'
import { type Call, submitterCalls as calls } from '../line/calls.ts'
import type { Line } from '../line/line.ts'
import type {
  JobFilter,
  JobOrder,
  JobPlace,
  JobStatus,
  Page,
  PageQuery,
  QueueStatus,
  Supply,
  Taker,
} from '../place.ts'
import type { JobsHost } from './host.ts'
import { resourceOf, submitType } from './names.ts'
import { explained, openLine } from './open-line.ts'
import { PeerSupply } from './peer-supply.ts'

/** A keeper that has just started may not know the members of its mesh for so long, in ms. */
const distrustMsMax = 5000

interface PlaceOwner {
  /** A place is in this set while it has a line, so that the owner can close it. */
  readonly open: Set<JobPlace>
  isClosed(): boolean
}

export class PeerPlace implements JobPlace {
  readonly #host: JobsHost
  readonly #keeper: AgentId
  readonly #owner: PlaceOwner
  #line: Line | undefined
  #opening: Promise<Line> | undefined
  /** When the keeper began to refuse each session. */
  #distrustedMs: number | undefined
  #isUsed = false

  constructor(host: JobsHost, keeper: AgentId, owner: PlaceOwner) {
    this.#owner = owner
    this.#host = host
    this.#keeper = keeper
  }

  submit(order: JobOrder): Promise<void> {
    return this.#call(calls.submit, order, { queue: order.queue })
  }

  /** A reader waits without limit for a keeper that is away, but not for one that has shut it out. */
  async read(query: PageQuery, signal: AbortSignal | undefined): Promise<Page> {
    try {
      return await this.#call(calls.read, query, { signal })
    } catch (error) {
      const nowMs = this.#host.clock.monotonicMs()
      if (!isDistrust(error) || nowMs - (this.#distrustedMs ?? nowMs) < distrustMsMax) throw error
      throw jobError('JOB_FORBIDDEN', error.message, error)
    }
  }

  status(id: string): Promise<JobStatus> {
    return this.#call(calls.status, id)
  }

  cancel(id: string): Promise<JobStatus> {
    return this.#call(calls.cancel, id)
  }

  retry(id: string): Promise<JobStatus> {
    return this.#call(calls.retry, id)
  }

  list(filter: JobFilter): Promise<readonly JobStatus[]> {
    return this.#call(calls.list, filter)
  }

  queues(): Promise<readonly QueueStatus[]> {
    return this.#call(calls.queues, undefined)
  }

  serve(taker: Taker): Supply {
    return new PeerSupply({ host: this.#host, keeper: this.#keeper, taker, search: undefined })
  }

  async close(): Promise<void> {
    this.#line?.close(closed('agent'))
  }

  async #call<Params, Result>(
    call: Call<Params, Result>,
    params: Params,
    { signal, queue }: { readonly signal?: AbortSignal | undefined; readonly queue?: string } = {},
  ): Promise<Result> {
    if (this.#owner.isClosed()) throw closed('agent')
    this.#isUsed = true
    try {
      if (this.#line?.isEnded !== false) this.#opening ??= this.#open()
      const line = this.#opening === undefined ? (this.#line as Line) : await this.#opening
      if (queue !== undefined) this.#requireKeeps(queue)
      return await line.call(call, params, signal)
    } catch (error) {
      throw explained(error, this.#keeper, submitType)
    }
  }

  /** The line was allowed by its type alone. Without a gate, its session has ended. */
  #requireKeeps(queue: string): void {
    const about = resourceOf(queue)
    const verdict = this.#host.judge.gateOf(this.#keeper)?.hears(submitType, about)
    if (verdict === undefined || verdict === 'allowed') return
    const message = `no role of ${this.#keeper} here receives "${submitType}" about "${about}"`
    throw jobError('JOB_FORBIDDEN', message)
  }

  async #open(): Promise<Line> {
    try {
      const line = await openLine(this.#host, this.#keeper, submitType)
      this.#line = line.start()
      this.#owner.open.add(this)
      void line.ended.then(() => this.#line === line && this.#owner.open.delete(this))
      if (this.#owner.isClosed()) line.close(closed('agent'))
      this.#endWhenIdle(line)
      this.#distrustedMs = undefined
      return line
    } catch (error) {
      if (isDistrust(error)) this.#distrustedMs ??= this.#host.clock.monotonicMs()
      else this.#distrustedMs = undefined
      throw error
    } finally {
      this.#opening = undefined
    }
  }

  #endWhenIdle(line: Line): void {
    let timer: Timer | undefined
    const look = () => {
      if (!this.#isUsed && line.openCalls === 0) return line.close(closed('line'))
      this.#isUsed = false
      timer = this.#host.clock.setTimer(lineIdleMs, look)
    }
    timer = this.#host.clock.setTimer(lineIdleMs, look)
    void line.ended.then(() => timer?.cancel())
  }
}

function isDistrust(error: unknown): error is Error {
  const cause = error instanceof Error ? error.cause : undefined
  return cause instanceof MyelinError && cause.code === 'SESSION_NOT_TRUSTED'
}
