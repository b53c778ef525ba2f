// Parcels and records on a connection to NATS that comes back by itself.

import { describeError, sleep } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Consumer, JetStreamClient, JetStreamManager } from '@nats-io/jetstream'
import type { NatsConnection } from '@nats-io/transport-node'
import { EngineTrouble, type EngineTroubleParts } from './engine-trouble.ts'
import { EngineError } from './errors.ts'
import * as limits from './limits.ts'
import type { MailEngine, Taking } from './mail-engine.ts'
import { fetchSome } from './nats-fetch.ts'
import { isFull, mailStream, makeConsumer, recordStream } from './nats-streams.ts'

interface NatsParts extends EngineTroubleParts {
  readonly storeId: string
  /** Creates the streams that are missing, and returns the `storeId` of now. */
  makeAll(): Promise<string>
  /** Connects once more, since the client does not tell why it cannot reconnect. */
  knock(): Promise<void>
}

export class NatsEngine implements MailEngine {
  readonly name = 'NATS'
  readonly #connection: NatsConnection
  readonly #stream: JetStreamClient
  readonly #manager: JetStreamManager
  readonly #options: NatsParts
  readonly #watchers = new Set<() => void>()
  readonly #waiting = new Set<(reason: Error) => void>()
  readonly #trouble: EngineTrouble
  storeId: string
  #isOpen = true
  #knockMs = Number.NEGATIVE_INFINITY
  /** Resolves when the streams exist; undefined when that is in doubt. */
  #streams: Promise<void> | undefined = Promise.resolve()

  constructor(
    connection: NatsConnection,
    stream: JetStreamClient,
    manager: JetStreamManager,
    options: NatsParts,
  ) {
    this.#connection = connection
    this.#stream = stream
    this.#manager = manager
    this.#options = options
    this.#trouble = new EngineTrouble(this.name, options)
    this.storeId = options.storeId
    void this.#follow()
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  get trouble(): EngineError | undefined {
    return this.#trouble.current
  }

  async #follow(): Promise<void> {
    for await (const { type } of this.#connection.status()) {
      if (type === 'disconnect' || type === 'reconnect') this.#changed(type === 'reconnect')
      if (type === 'disconnect') this.#trouble.disconnected('the connection was lost')
      if (type === 'reconnecting') this.#askWhy()
    }
    this.#changed(false)
  }

  #askWhy(): void {
    const { clock, knock } = this.#options
    if (clock.monotonicMs() - this.#knockMs < limits.engineFetchMs) return
    this.#knockMs = clock.monotonicMs()
    knock().catch((error) => {
      if (!this.#isOpen && !this.#connection.isClosed())
        this.#trouble.disconnected(describeError(error))
    })
  }

  #changed(isOpen: boolean): void {
    if (isOpen === this.#isOpen) return
    this.#isOpen = isOpen
    this.#streams = undefined
    if (isOpen) this.#trouble.connected()
    else for (const reject of this.#waiting) reject(new Error('the connection was lost'))
    for (const changed of this.#watchers) changed()
  }

  watch(changed: () => void): Disposable {
    this.#watchers.add(changed)
    return { [Symbol.dispose]: () => void this.#watchers.delete(changed) }
  }

  async keep(to: AgentId, id: string, sealed: Uint8Array): Promise<void> {
    await this.#trouble.keeping(this.#publish(`myelin.mail.${to}`, sealed, `${to} ${id}`))
  }

  #haveStreams(): Promise<void> {
    this.#streams ??= this.#options.makeAll().then(
      (storeId) => {
        if (storeId === this.storeId) return
        this.storeId = storeId
        for (const changed of this.#watchers) changed()
      },
      (error) => {
        this.#streams = undefined
        throw error
      },
    )
    return this.#streams
  }

  /** The client waits for an answer even after the connection on which it would come has closed. */
  async #orLost<Answer>(work: Promise<Answer>): Promise<Answer> {
    const { promise: lost, reject } = Promise.withResolvers<never>()
    this.#waiting.add(reject)
    try {
      return await Promise.race([work, lost])
    } finally {
      this.#waiting.delete(reject)
    }
  }

  async #publish(subject: string, bytes: Uint8Array, msgID?: string): Promise<void> {
    if (!this.#isOpen) throw unreachable('there is no connection to NATS')
    const options = { timeout: limits.engineAnswerMs, ...(msgID !== undefined && { msgID }) }
    try {
      const publishing = this.#haveStreams().then(() =>
        this.#stream.publish(subject, bytes, options),
      )
      await this.#orLost(publishing)
    } catch (cause) {
      const reason = describeError(cause)
      if (isFull(cause)) throw fullError(`NATS takes no more mail for this agent: ${reason}`, cause)
      // The client counts the headers as well.
      if (reason.includes('max_payload')) {
        const fact = `mail of ${bytes.length} bytes is too large for the NATS server`
        throw fullError(`${fact}; raise its max_payload`, cause)
      }
      this.#streams = undefined
      throw unreachable(reason, cause)
    }
  }

  fetch(self: AgentId, take: (sealed: Uint8Array) => Promise<Taking>): AsyncDisposable {
    const stop = new AbortController()
    const running = this.#fetchAll(self, take, stop.signal)
    return {
      [Symbol.asyncDispose]: async () => {
        stop.abort()
        await running
      },
    }
  }

  /**
   * Each round asks for its consumer anew, so a consumer that fell silent or vanished with its
   * server does no harm.
   */
  async #fetchAll(
    self: AgentId,
    take: (sealed: Uint8Array) => Promise<Taking>,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, logger } = this.#options
    let consumer: Consumer | undefined
    while (!signal.aborted && !this.#connection.isClosed()) {
      const lost = new AbortController()
      const lose = (reason: Error) => lost.abort(reason)
      this.#waiting.add(lose)
      try {
        consumer ??= await this.#orLost(this.#consumer(self))
        await fetchSome(consumer, take, AbortSignal.any([signal, lost.signal]))
        lost.signal.throwIfAborted()
      } catch (error) {
        consumer = undefined
        this.#streams = undefined
        logger.log('debug', 'engine-delayed', { engine: this.name, reason: describeError(error) })
        await sleep(clock, limits.enginePauseMs, signal).catch(() => {})
      } finally {
        this.#waiting.delete(lose)
      }
    }
  }

  async #consumer(self: AgentId): Promise<Consumer> {
    if (!this.#isOpen) throw unreachable('there is no connection to NATS')
    await this.#haveStreams()
    await makeConsumer(this.#manager, self)
    return await this.#stream.consumers.get(mailStream, self)
  }

  async tellRecord(agent: AgentId, encoded: Uint8Array): Promise<void> {
    await this.#publish(`myelin.record.${agent}`, encoded)
  }

  async findRecord(agent: AgentId): Promise<Uint8Array | undefined> {
    const query = { last_by_subj: `myelin.record.${agent}` }
    const found = await this.#manager.streams.getMessage(recordStream, query).catch(() => null)
    return found?.data
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#connection.close()
  }
}

function unreachable(reason: string, cause?: unknown): EngineError {
  const message = `NATS has not confirmed the mail: ${reason}; it will be tried again`
  return new EngineError('ENGINE_UNREACHABLE', message, { cause, kind: 'recoverable' })
}

function fullError(message: string, cause: unknown): EngineError {
  return new EngineError('ENGINE_FULL', message, { cause, kind: 'recoverable' })
}
