// The jobs of the running agent, through its door. Calls share a connection, which is opened
// again when the agent was restarted.

import { describeError, MyelinError } from '@myelin/base'
import type { AgentCalls } from '@myelin/command'
import { GatewayError } from '@myelin/gateway'
import type { ServedJob, ServedJobNames, ServedJobs } from '../job-worker.ts'
import type { OutputEvent } from '../task-output.ts'

type AboutJob = { readonly id: string }

export interface QueueMethods {
  'job-submit': {
    params: ServedJobNames & { readonly queue: string; readonly input: unknown }
    result: AboutJob
  }
  'job-list': { params: { readonly queue: string; readonly limit: number }; result: object }
  'job-status': { params: AboutJob; result: object }
  'job-cancel': { params: AboutJob; result: { readonly state: string } }
  'job-result': { params: AboutJob; result: { readonly value: unknown } }
  'job-events': {
    params: AboutJob & { readonly after: string | undefined }
    result: AsyncIterable<{ readonly events: readonly OutputEvent[] }>
  }
}

type Calls = AgentCalls<QueueMethods>

export class AgentQueues implements ServedJobs, AsyncDisposable {
  readonly #connect: () => Promise<Calls>
  #connection: Promise<Calls> | undefined

  constructor(connect: () => Promise<Calls>) {
    this.#connect = connect
  }

  /** Rejects for a name that no queue can have. */
  async check(queue: string): Promise<void> {
    await this.#use((calls) => calls.call('job-list', { queue, limit: 1 })).catch((error) => {
      if (!(error instanceof MyelinError) || error.code !== 'JOB_UNREACHABLE') throw error
    })
  }

  async submit(
    queue: string,
    input: unknown,
    { idempotencyKey, labels }: ServedJobNames,
  ): Promise<ServedJob> {
    const order = { queue, input, idempotencyKey, labels }
    return this.#job((await this.#use((calls) => calls.call('job-submit', order))).id)
  }

  async get(id: string): Promise<ServedJob> {
    await this.#use((calls) => calls.call('job-status', { id }))
    return this.#job(id)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#close(this.#connection)
  }

  #job(id: string): ServedJob {
    return {
      id,
      events: (options) => this.#events(id, options),
      result: async ({ signal }) =>
        (await this.#use((calls) => calls.call('job-result', { id }, signal))).value,
      cancel: async () =>
        (await this.#use((calls) => calls.call('job-cancel', { id }))).state === 'cancelled',
    }
  }

  async *#events(id: string, { after, signal }: Parameters<ServedJob['events']>[0]) {
    const connection = this.#open()
    try {
      const calls = await connection
      for await (const { events } of await calls.follow('job-events', { id, after }, signal))
        yield* events
    } catch (error) {
      if (isGone(error)) await this.#close(connection)
      throw error
    }
  }

  async #use<Value>(work: (calls: Calls) => Promise<Value>): Promise<Value> {
    const connection = this.#open()
    try {
      return await work(await connection)
    } catch (error) {
      if (isGone(error)) await this.#close(connection)
      throw error
    }
  }

  #open(): Promise<Calls> {
    this.#connection ??= this.#connect().catch((cause: unknown) => {
      this.#connection = undefined
      return absent(cause)
    })
    return this.#connection
  }

  async #close(connection: Promise<Calls> | undefined): Promise<void> {
    if (connection !== this.#connection) return
    this.#connection = undefined
    await (await connection?.catch(() => undefined))?.[Symbol.asyncDispose]()
  }
}

/** An agent that stops or starts can refuse a connection in many ways, and its jobs go on. */
function absent(cause: unknown): never {
  const message = `the jobs of the agent cannot be reached: ${describeError(cause)}`
  throw new GatewayError('GATEWAY_TASKS', message, { cause, kind: 'recoverable' })
}

function isGone(error: unknown): boolean {
  return (
    error instanceof MyelinError && error.code === 'NODE_CONTROL' && error.kind === 'recoverable'
  )
}
