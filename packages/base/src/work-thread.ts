// Long computations in a thread of their own, one at a time, so that the agent goes on answering. The thread's module
// calls `serveWork`; its owner holds a `WorkThread`. A computation cannot be interrupted, so to abort one ends the thread, and
// the next task starts a new one. A thread without work keeps no process alive.

import { type MessagePort, parentPort, type Worker } from 'node:worker_threads'
import { BaseError, describeError, type ErrorKind, MyelinError } from './errors.ts'
import { Mutex } from './mutex.ts'

/**
 * The functions of a thread by name. Inputs, results and progress are copied as by `structuredClone`. A result that is a
 * `Uint8Array` with a buffer of its own is transferred instead, so the task must not keep it.
 */
export type WorkTasks<Progress = never> = Readonly<
  Record<string, (input: never, report: (progress: Progress) => void) => unknown>
>

export interface WorkOptions<Progress> {
  readonly signal?: AbortSignal | undefined
  readonly onProgress?: ((progress: Progress) => void) | undefined
  /** Buffers of the input that go to the thread without a copy, and are empty here afterwards. */
  readonly transfer?: readonly ArrayBuffer[]
}

interface Failure {
  readonly message: string
  readonly code?: string
  readonly kind?: ErrorKind
}

type Answer<Progress> =
  | { readonly progress: Progress }
  | { readonly result: unknown }
  | { readonly failure: Failure }

/** Answers the tasks of a `WorkThread`. An error of Myelin keeps its code, kind and message on the way. */
export function serveWork<Progress>(
  tasks: WorkTasks<Progress>,
  port = parentPort as MessagePort,
): void {
  const answer = (one: Answer<Progress>): void => port.postMessage(one)
  port.on('message', async ({ task, input }: { task: string; input: never }) => {
    try {
      const work = tasks[task] as WorkTasks<Progress>[string]
      const result = await work(input, (progress) => answer({ progress }))
      const isWhole = result instanceof Uint8Array && result.length === result.buffer.byteLength
      port.postMessage({ result }, isWhole ? [result.buffer as ArrayBuffer] : [])
    } catch (error) {
      const failure =
        error instanceof MyelinError
          ? { message: error.message, code: error.code as string, kind: error.kind }
          : { message: describeError(error) }
      answer({ failure })
    }
  })
}

export class WorkThread<Tasks extends WorkTasks<Progress>, Progress = never>
  implements AsyncDisposable
{
  readonly #start: () => Worker
  readonly #closing = new AbortController()
  #worker: Worker | undefined
  readonly #mutex = new Mutex()
  #pending = 0

  /** `start` calls `startThread`, for the first task and after the thread has ended. */
  constructor(start: () => Worker) {
    this.#start = start
  }

  /** Tasks that run or wait. Bound it before you take work from a peer. */
  get pending(): number {
    return this.#pending
  }

  /** Rejects with the reason of the signal, with the task's own error, or with `BASE_THREAD`. */
  async run<Name extends keyof Tasks & string>(
    task: Name,
    input: Parameters<Tasks[Name]>[0],
    { signal, ...options }: WorkOptions<Progress> = {},
  ): Promise<Awaited<ReturnType<Tasks[Name]>>> {
    const ended = AbortSignal.any([this.#closing.signal, ...(signal === undefined ? [] : [signal])])
    ended.throwIfAborted()
    const aborted = Promise.withResolvers<never>()
    const abort = (): void => aborted.reject(ended.reason)
    ended.addEventListener('abort', abort)
    const turn = this.#mutex.run(() =>
      ended.aborted ? aborted.promise : this.#work({ task, input }, aborted.promise, options),
    )
    this.#pending += 1
    try {
      return (await Promise.race([turn, aborted.promise])) as Awaited<ReturnType<Tasks[Name]>>
    } finally {
      this.#pending -= 1
      ended.removeEventListener('abort', abort)
    }
  }

  /** Ends the thread. Tasks that run or wait are rejected. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort(threadError('was closed'))
    await this.#mutex.settled()
    await this.#end()
  }

  async #work(
    order: unknown,
    aborted: Promise<never>,
    { onProgress, transfer }: WorkOptions<Progress>,
  ): Promise<unknown> {
    const worker = this.#started()
    const { promise, resolve, reject } = Promise.withResolvers<Answer<Progress>>()
    const hear = (answer: Answer<Progress>): void => {
      try {
        if ('progress' in answer) onProgress?.(answer.progress)
        else resolve(answer)
      } catch (error) {
        reject(error)
      }
    }
    const fail = (cause: unknown): void =>
      reject(threadError(`failed: ${describeError(cause)}`, cause))
    const exit = (code: number): void => reject(threadError(`ended with the code ${code}`))
    worker.on('message', hear).on('error', fail).on('exit', exit).ref()
    let answer: Answer<Progress>
    try {
      worker.postMessage(order, transfer)
      answer = await Promise.race([promise, aborted])
    } catch (error) {
      await this.#end()
      throw error
    } finally {
      worker.off('message', hear).off('error', fail).off('exit', exit).unref()
    }
    if ('failure' in answer) throw errorOf(answer.failure)
    return (answer as { result: unknown }).result
  }

  #started(): Worker {
    if (this.#worker !== undefined) return this.#worker
    const worker = this.#start()
    const forget = (): void => {
      if (this.#worker === worker) this.#worker = undefined
    }
    this.#worker = worker.on('error', forget).on('exit', forget)
    return worker
  }

  async #end(): Promise<void> {
    const worker = this.#worker
    this.#worker = undefined
    await worker?.terminate()
  }
}

function errorOf({ message, code, kind = 'protocol' }: Failure): Error {
  return code === undefined
    ? threadError(`failed: ${message}`)
    : new MyelinError(code, message, { kind })
}

function threadError(what: string, cause?: unknown): BaseError {
  return new BaseError('BASE_THREAD', `the thread that computes ${what}`, {
    kind: 'recoverable',
    cause,
  })
}
