// The queues of another agent. One stream carries all calls, and ends when it is idle.

import { hasReason, MyelinError, type Timer } from '@myelin/base'
import type { Verdict } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type {
  Consumer,
  InputQuery,
  JobInState,
  JobOrder,
  JobSource,
  JobStatus,
  Page,
  PageQuery,
  PageReader,
  QueueBackend,
} from '../backend.ts'
import { closed, hasCode, type JobErrorCode, jobError } from '../errors.ts'
import { queueScheduleId } from '../job-rules.ts'
import type { JournalPage, JournalQuery, SentAnswer, SentMessage } from '../journal.ts'
import { type ManagedBackend, operationsBy } from '../keeper/queue-operations.ts'
import { rpcIdleMs } from '../limits.ts'
import { type Call, submitterCalls as calls } from '../rpc/calls.ts'
import { ReadAhead } from '../rpc/page-chains.ts'
import type { RpcStream } from '../rpc/rpc-stream.ts'
import { resourceOf, submitType } from './names.ts'
import { explained, openRpc } from './open-rpc.ts'
import type { PeerHost } from './peer-host.ts'
import { meterOf, outageMsOf } from './peer-transit.ts'

/** A keeper that has just started may not know the members of its mesh for so long, in ms. */
const distrustMsMax = 5000

interface BackendOwner {
  /** A backend is in this set while it has a stream, so that the owner can close it. */
  readonly open: Set<QueueBackend>
  isClosed(): boolean
  /** Takes jobs for a worker. The owner does it, so that a page loads no code of workers. */
  serve(consumer: Consumer): JobSource
}

export class PeerBackend implements ManagedBackend {
  readonly operations = operationsBy(({ call }, params) => this.#call(call, params))
  readonly #host: PeerHost
  readonly #keeper: AgentId
  readonly #owner: BackendOwner
  #rpc: RpcStream | undefined
  #opening: Promise<RpcStream> | undefined
  /** When the keeper began to refuse each session. */
  #distrustedMs: number | undefined
  #isUsed = false
  #lastChain = 0

  constructor(host: PeerHost, keeper: AgentId, owner: BackendOwner) {
    this.#owner = owner
    this.#host = host
    this.#keeper = keeper
  }

  async submit(given: JobOrder): Promise<string> {
    // Only an open session shows which path it takes.
    if (given.trace !== undefined) await this.#stream()
    const isShown = given.trace === undefined || this.#host.fabric.mayTrace(this.#keeper)
    const order = isShown ? given : { ...given, trace: undefined }
    const { id, queue, idempotencyKey: key, schedule } = order
    if (key === undefined) return await this.#submitAs(order).then(() => id)
    try {
      return await this.#call(calls.submitKeyed, order, order)
    } catch (error) {
      if (!hasReason(error, 'unknown_method')) throw error
    }
    // A keeper of 0.4.0 shares only the keys of schedules, and only if it gets their id.
    if (schedule !== undefined && !(await succeeds(this.status(id), 'JOB_UNKNOWN'))) {
      const shared = { ...order, id: queueScheduleId(queue, key) }
      if (await succeeds(this.#submitAs(shared), 'JOB_FORBIDDEN', 'JOB_INPUT')) return shared.id
    }
    return await this.#submitAs(order).then(() => id)
  }

  #submitAs(order: JobOrder): Promise<void> {
    return this.#call(calls.submit, order, order)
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

  openReader(): PageReader {
    return new ReadAhead({
      read: (query, signal) => this.read(query, signal),
      newChain: () => (outageMsOf(this.#host, this.#keeper) > 0 ? ++this.#lastChain : undefined),
      readNext: (query, signal) => this.#call(calls.readNext, query, { signal }),
    })
  }

  meter(): (() => number) | undefined {
    return this.#rpc?.isEnded === false ? meterOf(this.#host, this.#keeper, this.#rpc) : undefined
  }

  status(id: string): Promise<JobStatus> {
    return this.#call(calls.status, id)
  }

  cancel(id: string): Promise<JobStatus> {
    return this.#call(calls.cancel, id)
  }

  retry(id: string, from?: string): Promise<JobStatus> {
    return from === undefined
      ? this.#call(calls.retry, id)
      : this.#call(calls.retryFrom, { id, from })
  }

  input(query: InputQuery): Promise<Uint8Array | undefined> {
    return this.#call(calls.input, query)
  }

  task(id: string): Promise<Uint8Array> {
    return this.#call(calls.task, id)
  }

  send(message: SentMessage): Promise<void> {
    return this.#call(calls.send, message)
  }

  answer(answer: SentAnswer): Promise<boolean> {
    return this.#call(calls.answer, answer)
  }

  journal(query: JournalQuery): Promise<JournalPage> {
    return this.#call(calls.journal, query)
  }

  delete(jobs: readonly JobInState[]): Promise<number> {
    return this.#call(calls.delete, jobs)
  }

  serve(consumer: Consumer): JobSource {
    return this.#owner.serve(consumer)
  }

  async close(): Promise<void> {
    this.#rpc?.close(closed('agent'))
  }

  async #call<Params, Result>(
    call: Call<Params, Result>,
    params: Params,
    { signal, queue }: { readonly signal?: AbortSignal | undefined; readonly queue?: string } = {},
  ): Promise<Result> {
    const opening = this.#stream()
    const rpc = opening instanceof Promise ? await opening : opening
    try {
      if (queue !== undefined) this.#requireKeeps(queue)
      return await rpc.call(call, params, signal)
    } catch (error) {
      throw this.#explained(error)
    }
  }

  #stream(): RpcStream | Promise<RpcStream> {
    if (this.#owner.isClosed()) throw closed('agent')
    this.#isUsed = true
    if (this.#rpc?.isEnded !== false) this.#opening ??= this.#open()
    const explain = (error: unknown) => Promise.reject(this.#explained(error))
    return this.#opening?.catch(explain) ?? (this.#rpc as RpcStream)
  }

  #explained(error: unknown): unknown {
    return explained(error, this.#keeper, { agent: this.#host.fabric.id, right: 'submit' })
  }

  /** The stream was allowed by its type alone. Without a gate, its session has ended. */
  #requireKeeps(queue: string): void {
    const gate = this.#host.judge?.gateOf(this.#keeper)
    requireKeeps(this.#keeper, queue, gate?.hears(submitType, resourceOf(queue)))
  }

  async #open(): Promise<RpcStream> {
    try {
      const rpc = await openRpc(this.#host, this.#keeper, submitType)
      this.#rpc = rpc.start()
      this.#owner.open.add(this)
      void rpc.ended.then(() => this.#rpc === rpc && this.#owner.open.delete(this))
      if (this.#owner.isClosed()) rpc.close(closed('agent'))
      this.#endWhenIdle(rpc)
      this.#distrustedMs = undefined
      return rpc
    } catch (error) {
      if (isDistrust(error)) this.#distrustedMs ??= this.#host.clock.monotonicMs()
      else this.#distrustedMs = undefined
      throw error
    } finally {
      this.#opening = undefined
    }
  }

  #endWhenIdle(rpc: RpcStream): void {
    let timer: Timer | undefined
    const look = () => {
      if (!this.#isUsed && rpc.openCalls === 0) return rpc.close(closed('line'))
      this.#isUsed = false
      timer = this.#host.clock.setTimer(rpcIdleMs, look)
    }
    timer = this.#host.clock.setTimer(rpcIdleMs, look)
    void rpc.ended.then(() => timer?.cancel())
  }
}

/** Throws `JOB_FORBIDDEN` if the rules of this agent do not let the keeper have the jobs of the queue. */
export function requireKeeps(keeper: AgentId, queue: string, verdict: Verdict | undefined): void {
  if (verdict === undefined || verdict === 'allowed') return
  const message = `no role of ${keeper} here receives "${submitType}" about "${resourceOf(queue)}"`
  throw jobError('JOB_FORBIDDEN', message)
}

async function succeeds(call: Promise<unknown>, ...refusals: JobErrorCode[]): Promise<boolean> {
  try {
    await call
    return true
  } catch (error) {
    if (hasCode(error, ...refusals)) return false
    throw error
  }
}

function isDistrust(error: unknown): error is Error {
  const cause = error instanceof Error ? error.cause : undefined
  return cause instanceof MyelinError && cause.code === 'SESSION_NOT_TRUSTED'
}
