// A broker that has been checked on this connection, with its clock and with what is wrong with it.

import type { Clock, Logger } from '@myelin/base'
import type { BrokerKey } from '@myelin/engines/broker-key'
import type { Transit } from '../backend.ts'
import { closed, hasCode, jobError } from '../errors.ts'
import { startGraceMs } from '../limits.ts'
import type { Broker, Greeting } from './broker.ts'
import * as limits from './limits.ts'

export interface BrokerLinkParts {
  readonly clock: Clock
  readonly logger: Logger
  /** Whether a call is long because a large value is in progress. */
  isTransferring(): boolean
}

export class BrokerLink {
  readonly broker: Broker
  readonly key: BrokerKey
  /** The time of day is that of the broker, counted on by the monotonic clock. */
  readonly clock: Clock
  /** Called when news may have been missed. */
  readonly resets: Set<() => void> = new Set()
  readonly #logger: Logger
  readonly #isTransferring: () => boolean
  #storeId: string | undefined
  #rollbacks = 0
  #loss: { readonly says: string; readonly atMs: number } | undefined
  #offsetMs = 0
  #greeting: Promise<void> | undefined
  #greetedMs = 0
  #failure: string | undefined
  #troubledMs = Number.NEGATIVE_INFINITY
  #calls = 0
  readonly #transfer = { bytes: 0, seenMs: Number.NEGATIVE_INFINITY }
  /** When the broker has last answered, or else when the oldest open call began. */
  #heardMs = 0
  #isClosed = false

  constructor(broker: Broker, key: BrokerKey, { clock, logger, isTransferring }: BrokerLinkParts) {
    const nowMs = () => Math.floor(clock.monotonicMs() + this.#offsetMs)
    this.key = key
    this.clock = { ...clock, wallMs: nowMs }
    this.broker = broker
    this.#logger = logger
    this.#isTransferring = isTransferring
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  get trouble(): string | undefined {
    const isLate = this.#calls > 0 && this.clock.monotonicMs() - this.#heardMs > limits.silenceMs
    const isSilent = isLate && !this.#isTransferring()
    return this.#failure ?? (isSilent ? `${this.broker.title} does not answer` : undefined)
  }

  /** Each look at it samples the link. */
  get transit(): Transit {
    const [transfer, nowMs] = [this.#transfer, this.clock.monotonicMs()]
    if (this.#isTransferring()) {
      transfer.bytes +=
        limits.nominalBytesPerMs * Math.min(nowMs - transfer.seenMs, limits.silenceMs)
      transfer.seenMs = nowMs
    }
    const outageMs = nowMs - transfer.seenMs < limits.transferPauseMs ? limits.transferPauseMs : 0
    return { sentBytes: transfer.bytes, receivedBytes: 0, outageMs }
  }

  /** For a day after the broker was found without its data, or with older data. */
  get loss(): string | undefined {
    const { says, atMs = 0 } = this.#loss ?? {}
    return this.clock.wallMs() - atMs > limits.lossMs ? undefined : says
  }

  /** False for a while after the broker was away, since the workers have to come back too. */
  get isSteady(): boolean {
    return this.clock.monotonicMs() - this.#troubledMs > startGraceMs
  }

  async use<Answer>(call: (broker: Broker) => Promise<Answer>): Promise<Answer> {
    if (this.#isClosed) throw closed('agent')
    const startMs = this.clock.monotonicMs()
    if (this.#calls === 0) this.#heardMs = startMs
    this.#calls += 1
    try {
      if (this.#greeting === undefined || startMs - this.#greetedMs > limits.clockMs) {
        this.#greetedMs = startMs
        this.#greeting = this.#greet()
      }
      await this.#greeting
      const answer = await call(this.broker)
      this.#heard()
      return answer
    } catch (error) {
      if (this.#isClosed) throw closed('agent')
      if (hasCode(error, 'JOB_UNREACHABLE', 'JOB_FORBIDDEN', 'JOB_STORE')) this.#failed(error)
      throw error
    } finally {
      this.#calls -= 1
    }
  }

  /** Call it when a connection is new. Another server may answer there. */
  reset(): void {
    this.#greeting = undefined
    this.#troubledMs = this.clock.monotonicMs()
    for (const reset of [...this.resets]) reset()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    for (const reset of [...this.resets]) reset()
    await this.broker[Symbol.asyncDispose]()
  }

  async #greet(): Promise<void> {
    const { broker, clock } = this
    const mark = this.key.nameOf('the key')
    try {
      const greeting = await broker.greet(mark)
      // This may pass, since replicas may not have agreed yet on the mark of another agent.
      if (greeting.mark === undefined) {
        const message = `${broker.title} does not return the check value of the key that it has stored; if this lasts, it drops data, or its files are damaged or from a newer server`
        throw jobError('JOB_UNREACHABLE', message)
      }
      if (greeting.mark !== mark) {
        const message = `the jobs in ${broker.title} are sealed with another key; give all agents the same jobs.keyFile, or add another /NAME to the address`
        throw jobError('JOB_FORBIDDEN', message)
      }
      for (
        let [round, tookMs] = [0, Infinity];
        round < 3 && tookMs > limits.clockDoubtMs;
        round++
      ) {
        const startMs = clock.monotonicMs()
        const nowMs = await broker.time()
        tookMs = clock.monotonicMs() - startMs
        this.#offsetMs = nowMs - startMs - tookMs / 2
      }
      this.#met(greeting)
    } catch (error) {
      this.#greeting = undefined
      throw error
    }
  }

  #met({ storeId = this.#storeId, rollbacks = 0 }: Greeting): void {
    const isEmptied = this.#storeId !== undefined && this.#storeId !== storeId
    const isRolledBack = rollbacks > this.#rollbacks
    this.#storeId = storeId
    this.#rollbacks = rollbacks
    if (!isEmptied && !isRolledBack) return
    const atMs = this.clock.wallMs()
    const what = isEmptied
      ? 'has lost the'
      : 'went back in time and has lost its latest results and'
    const says = `${this.broker.title} ${what} jobs from before ${new Date(atMs).toISOString()}`
    this.#loss = { says, atMs }
    if (isEmptied) this.#logger.log('error', 'job-broker-emptied', { reason: says })
    else this.#logger.log('error', 'job-broker-rolled-back', { reason: says })
  }

  #heard(): void {
    const nowMs = this.clock.monotonicMs()
    if (nowMs - this.#heardMs > limits.silenceMs) this.#troubledMs = nowMs
    this.#heardMs = nowMs
    this.#failure = undefined
  }

  #failed(error: Error): void {
    this.#failure = error.message
    this.#troubledMs = this.clock.monotonicMs()
    this.#greeting = undefined
  }
}
