// Parcels and records on a link to NATS. The streams are checked after each failure, since a server
// may come back without its store.

import { type Clock, describeError, hasReason, sleep, type Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { EngineTrouble, type EngineTroubleParts } from '../engine-trouble.ts'
import { EngineError } from '../errors.ts'
import { within } from '../key-values/failover.ts'
import type { StoreAddress } from '../key-values/store-address.ts'
import * as limits from '../limits.ts'
import type { MailEngine, Taking } from '../mail-engine.ts'
import type { NatsClient } from './dialer.ts'
import { natsCodes } from './faults.ts'
import { streamSubject } from './jetstream-api.ts'
import { NatsLink, type NatsRequest } from './link.ts'
import { MailConsumer } from './mail-consumer.ts'
import { certificateSubject, makeStreams, recordStream, recordSubject } from './mail-streams.ts'

const retryMs = limits.enginePauseMs / 2
/** How often the streams are checked while all is well, in ms, so that warnings stay true. */
const checkMs = 30_000
/** A silent server is left after about `engineAnswerMs`. */
const pingMs = 0.4 * limits.engineAnswerMs

export class NatsEngine implements MailEngine {
  readonly name = 'NATS'
  storeId: string | undefined
  readonly #link: NatsLink
  readonly #clock: Clock
  readonly #parts: EngineTroubleParts
  readonly #watchers = new Set<() => void>()
  readonly #trouble: EngineTrouble
  /** Why the server gives this agent no mail, although it answers. */
  #fetchRefusal: EngineError | undefined
  #checking: Promise<void> | undefined
  #nextCheck: Timer | undefined
  #isOpen = false
  #isClosed = false

  constructor(client: NatsClient, address: StoreAddress, parts: EngineTroubleParts) {
    const reset = (): void => this.#check()
    const lost = (): void => {
      if (!this.#isOpen) return
      this.#failed('the connection was lost')
      reset()
    }
    this.#link = new NatsLink(client, address, { ...parts, pingMs, reset, lost })
    this.#clock = parts.clock
    this.#parts = parts
    this.#trouble = new EngineTrouble(this.name, parts)
  }

  /** Connects, and creates the streams that are missing. */
  async open(): Promise<void> {
    const storeId = await makeStreams(this.#link)
    this.#trouble.connected()
    this.#set(!this.#isClosed, storeId)
    this.#checkAfter(checkMs)
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  get trouble(): EngineError | undefined {
    return this.#trouble.current ?? this.#fetchRefusal
  }

  get warning(): MailEngine['warning'] {
    return this.#link.warnings[0]
  }

  watch(changed: () => void): Disposable {
    this.#watchers.add(changed)
    return { [Symbol.dispose]: () => void this.#watchers.delete(changed) }
  }

  async keep(to: AgentId, id: string, sealed: Uint8Array): Promise<void> {
    const headers = { 'Nats-Msg-Id': `${to} ${id}` }
    await this.#trouble.keeping(
      this.#publish({ subject: `myelin.mail.${to}`, body: sealed, headers }),
    )
  }

  fetch(self: AgentId, take: (sealed: Uint8Array) => Promise<Taking>): AsyncDisposable {
    const stop = new AbortController()
    const consumer = new MailConsumer(this.#link, self, this.#clock)
    let fetching: Promise<void> | undefined
    const run = async (): Promise<void> => {
      while (!stop.signal.aborted && !this.#isClosed) {
        try {
          if (!this.#isOpen) throw unreachable('there is no connection to NATS')
          await consumer.create()
          this.#fetchRefusal = undefined
          fetching = consumer.fetch(take, stop.signal)
          await fetching
        } catch (error) {
          this.#fetchFailed(error)
        }
        const pauseMs = this.#fetchRefusal ? limits.engineFetchMs : retryMs
        await sleep(this.#clock, pauseMs, stop.signal).catch(() => {})
      }
    }
    const running = run()
    return {
      [Symbol.asyncDispose]: async () => {
        stop.abort()
        await fetching?.catch(() => {})
        if (!this.#isOpen) return
        await within(
          this.#clock,
          retryMs,
          running.then(() => consumer.delete()),
        ).catch(() => {})
      },
    }
  }

  tellRecord(agent: AgentId, encoded: Uint8Array): Promise<void> {
    return this.#publish({ subject: recordSubject(agent), body: encoded })
  }

  findRecord(agent: AgentId): Promise<Uint8Array | undefined> {
    return this.#findLast(recordSubject(agent)).catch(() => undefined)
  }

  tellCertificate(agent: AgentId, encoded: Uint8Array): Promise<void> {
    return this.#publish({ subject: certificateSubject(agent), body: encoded })
  }

  findCertificate(agent: AgentId): Promise<Uint8Array | undefined> {
    return this.#findLast(certificateSubject(agent))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    this.#nextCheck?.cancel()
    this.#set(false)
    await this.#link[Symbol.asyncDispose]()
  }

  async #findLast(subject: string): Promise<Uint8Array | undefined> {
    const request = {
      subject: streamSubject('MSG.GET', recordStream),
      body: { last_by_subj: subject },
    }
    const found = await this.#link.call<{ readonly message: { readonly data?: string } }>(
      request,
      natsCodes.messageMissing,
    )
    return found && new Uint8Array(Buffer.from(found.message.data ?? '', 'base64'))
  }

  /** Repeats while a cluster elects a leader. The server knows a parcel by its id. */
  async #publish(request: NatsRequest & { readonly body: Uint8Array }): Promise<void> {
    const endMs = this.#clock.monotonicMs() + limits.engineAnswerMs
    while (this.#isOpen)
      try {
        return void (await this.#link.call(request))
      } catch (error) {
        if (!isOutage(error)) throw refusalOf(error, request.body.length)
        this.#check()
        if (this.#clock.monotonicMs() >= endMs) throw unreachable(withoutPlace(error), error)
        if (this.#isOpen) await sleep(this.#clock, retryMs)
      }
    throw unreachable('there is no connection to NATS')
  }

  #fetchFailed(error: unknown): void {
    const reason = describeError(error)
    if (isOutage(error) || !(error instanceof EngineError)) {
      this.#parts.logger.log('debug', 'engine-delayed', { engine: this.name, reason })
      if (this.#isOpen) this.#check()
      return
    }
    if (this.#fetchRefusal === undefined)
      this.#parts.logger.log('warn', 'engine-refuses', { engine: this.name, reason })
    this.#fetchRefusal = new EngineError('ENGINE_REFUSED', `this agent gets no mail: ${reason}`, {
      kind: 'recoverable',
    })
  }

  #check(): void {
    this.#checking ??= this.open()
      .catch((error: unknown) => {
        this.#failed(withoutPlace(error))
        this.#checkAfter(retryMs)
      })
      .finally(() => {
        this.#checking = undefined
      })
  }

  #checkAfter(delayMs: number): void {
    this.#nextCheck?.cancel()
    // While there is no connection, this timer keeps the process alive in its place.
    if (!this.#isClosed)
      this.#nextCheck = this.#clock.setTimer(delayMs, () => this.#check(), { keepsAlive: true })
  }

  #failed(reason: string): void {
    if (!this.#isClosed) this.#trouble.disconnected(reason)
    this.#set(false)
  }

  #set(isOpen: boolean, storeId: string | undefined = this.storeId): void {
    if (isOpen === this.#isOpen && storeId === this.storeId) return
    this.#isOpen = isOpen
    this.storeId = storeId
    for (const changed of this.#watchers) changed()
  }
}

function isOutage(error: unknown): boolean {
  return error instanceof EngineError && error.code === 'ENGINE_UNREACHABLE'
}

function withoutPlace(error: unknown): string {
  const { data, message } = error as EngineError
  return `${data?.problem ?? message}`
}

function refusalOf(cause: unknown, bytes: number): EngineError {
  const reason = withoutPlace(cause)
  if (!hasReason(cause, 'server_limit', 'storage_limit', 'too_large'))
    return unreachable(reason, cause)
  const message = `NATS does not take mail of ${bytes} bytes: ${reason}`
  return new EngineError('ENGINE_FULL', message, {
    cause,
    kind: 'recoverable',
    reason: cause.reason,
  })
}

function unreachable(reason: string, cause?: unknown): EngineError {
  const message = `NATS has not confirmed the mail: ${reason}; it will be tried again`
  return new EngineError('ENGINE_UNREACHABLE', message, { cause, kind: 'recoverable' })
}
