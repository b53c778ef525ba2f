// What is wrong with the server of an engine, for the health report. The log gets each new cause once.

import { type Clock, type Logger, redactUrls } from '@myelin/base'
import { EngineError } from './errors.ts'
import { engineRefusalMs } from './limits.ts'

export interface EngineTroubleParts {
  readonly url: string
  readonly clock: Clock
  readonly logger: Logger
}

export class EngineTrouble {
  readonly #parts: EngineTroubleParts
  readonly #place: string
  #away: EngineError | undefined
  #refusal: { readonly error: EngineError; readonly atMs: number } | undefined

  constructor(name: string, parts: EngineTroubleParts) {
    this.#parts = parts
    // With several hosts, the address is no URL.
    this.#place = `${name} at ${/\/\/(?:[^/?]*@)?([^/?]*)/.exec(parts.url)?.[1]}`
  }

  /** A refusal is forgotten after a while, since its mail may have found another path. */
  get current(): EngineError | undefined {
    const { error, atMs = 0 } = this.#refusal ?? {}
    const isRecent = this.#parts.clock.monotonicMs() - atMs < engineRefusalMs
    return this.#away ?? (isRecent ? error : undefined)
  }

  disconnected(reason: string): void {
    const message = `${this.#place} cannot be used: ${redactUrls(reason)}`
    if (message === this.#away?.message) return
    this.#away = new EngineError('ENGINE_UNREACHABLE', message, { kind: 'recoverable' })
    this.#parts.logger.log('warn', 'engine-unreachable', { reason: message })
  }

  connected(): void {
    if (this.#away === undefined) return
    this.#away = undefined
    this.#refusal = undefined
    this.#parts.logger.log('info', 'engine-back', { engine: this.#place })
  }

  /** Notes how the handing over of a parcel ends. */
  async keeping(work: Promise<void>): Promise<void> {
    const { clock, logger } = this.#parts
    try {
      await work
      this.#refusal = undefined
    } catch (error) {
      if (error instanceof EngineError && this.#away === undefined) {
        if (error.code !== this.current?.code)
          logger.log('warn', 'engine-refuses', { engine: this.#place, reason: error.message })
        this.#refusal = { error, atMs: clock.monotonicMs() }
      }
      throw error
    }
  }
}
