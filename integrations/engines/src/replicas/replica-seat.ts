// The place of a replica in an agent: it holds the lock of the files, opens them again after a
// failure, and lets the steps that begin and end a membership run one after the other.

import { type Clock, describeError, type Logger, Mutex, sleep } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import { lockReplica } from './replica-lock.ts'

export interface ReplicaSeatParts<Opened> {
  /** The name of the feature, and the code of its errors. */
  readonly name: string
  readonly code: 'NODE_CLUSTER' | 'NODE_CLAIM'
  /** Undefined for a replica in memory. */
  readonly folder: string | undefined
  readonly clock: Clock
  readonly logger: Logger
  /** Whether there are files to open. */
  isKept(): boolean
  /** Opens them. Undefined if they hold nothing that runs. */
  load(): Promise<Opened | undefined>
}

const retryMs = 1000

export class ReplicaSeat<Opened extends AsyncDisposable> {
  /** A step sets it, and the lock is kept as long as it is set. */
  opened: Opened | undefined
  /** Why the files could not be opened. */
  failure: string | undefined
  readonly #parts: ReplicaSeatParts<Opened>
  readonly #closing = new AbortController()
  #lock: Disposable | undefined
  readonly #stepMutex = new Mutex()
  #steps = 0
  #isInUse = false

  constructor(parts: ReplicaSeatParts<Opened>) {
    this.#parts = parts
  }

  /** Whether another process had the files at the last attempt. */
  get isInUse(): boolean {
    return this.#isInUse
  }

  /** Opens the files, if there are any. While another process has them, it goes on trying. */
  async resume(): Promise<void> {
    const { name, logger } = this.#parts
    await this.get().catch((error) => {
      if (this.#closing.signal.aborted) return
      logger.log('error', `${name}-unavailable`, { reason: describeError(error) })
      void this.#takeOver()
    })
  }

  /** Undefined if the agent is no member. */
  async get(): Promise<Opened | undefined> {
    if (this.opened !== undefined) return this.opened
    this.#closing.signal.throwIfAborted()
    if (this.#steps === 0 && !this.#parts.isKept()) return undefined
    return await this.step(async () => await this.load())
  }

  /** For steps: what is open, or else what the files hold. */
  async load(): Promise<Opened | undefined> {
    if (this.opened !== undefined || !this.#parts.isKept()) return this.opened
    try {
      this.opened = await this.#parts.load()
      return this.opened
    } catch (error) {
      this.failure = describeError(error)
      throw error
    }
  }

  /** Runs `work` with the lock, after all earlier steps. */
  step<Value>(work: () => Promise<Value>): Promise<Value> {
    this.#steps += 1
    return this.#stepMutex.run(async () => {
      try {
        await this.#takeLock()
        return await work()
      } finally {
        this.#steps -= 1
        if (this.opened !== undefined || !this.#parts.isKept()) this.failure = undefined
        if (this.opened === undefined) this.#release()
      }
    })
  }

  /** For steps: closes what is open. */
  async shut(): Promise<void> {
    const { opened } = this
    this.opened = undefined
    await opened?.[Symbol.asyncDispose]()
  }

  async close(): Promise<void> {
    this.#closing.abort(
      new NodeError(this.#parts.code, 'the agent is closed', { reason: 'closed' }),
    )
    await this.#stepMutex.settled()
    await this.shut().finally(() => this.#release())
  }

  async #takeOver(): Promise<void> {
    const { signal } = this.#closing
    while (this.#isInUse && !signal.aborted && this.#parts.isKept())
      await sleep(this.#parts.clock, retryMs, signal)
        .then(() => this.get())
        .catch(() => {})
  }

  async #takeLock(): Promise<void> {
    const { folder, clock, code } = this.#parts
    const { signal } = this.#closing
    signal.throwIfAborted()
    if (folder === undefined || this.#lock !== undefined) return
    const inUse = (cause: unknown) => {
      const mend = 'stop it, or call it with connectControl(home)'
      this.failure = `another process has ${folder} open; ${mend}`
      this.#isInUse = true
      return new NodeError(code, this.failure, { cause })
    }
    this.#lock = await lockReplica(folder, { clock, signal, inUse })
    this.#isInUse = false
    this.failure = undefined
  }

  #release(): void {
    this.#lock?.[Symbol.dispose]()
    this.#lock = undefined
  }
}
