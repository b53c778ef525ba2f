// Keeps spans until the collector has taken them. The processor of the SDK drops a batch after ten
// seconds of trouble, and says nothing. This one tries again, and logs each span that it gives up.

import { type Clock, describeError, type Logger, type Timer, withDeadline } from '@myelin/base'
import type { ReadableSpan, SpanExporter, SpanProcessor } from '@opentelemetry/sdk-trace'

export const spansWaitingMax = 8192
const batchSpansMax = 512
/** How long spans gather, and the pause after a failure, in ms. */
export const gatherMs = 5000
/** How long an agent that closes waits for the collector, in ms. */
const closingMs = 10_000
/** HTTP statuses that are about the batch itself, so that sending it again cannot help. */
const hopeless: readonly unknown[] = [400, 413]
/** The bit in the flags of W3C Trace Context. */
const sampled = 1

export interface SpanQueueParts {
  readonly exporter: SpanExporter
  /** Its host and port, for the log. */
  readonly collector: string
  readonly clock: Clock
  readonly logger: Logger
}

export class SpanQueue implements SpanProcessor {
  readonly #parts: SpanQueueParts
  readonly #waiting: ReadableSpan[] = []
  #timer: Timer | undefined
  #sending: Promise<void> | undefined
  /** Why the last batch has failed. */
  #trouble: string | undefined
  #dropped = 0
  #isClosed = false

  constructor(parts: SpanQueueParts) {
    this.#parts = parts
  }

  onStart(): void {}

  onEnd(span: ReadableSpan): void {
    if (this.#isClosed || (span.spanContext().traceFlags & sampled) === 0) return
    if (this.#waiting.length < spansWaitingMax) this.#waiting.push(span)
    else this.#dropped += 1
    if (this.#waiting.length >= batchSpansMax && this.#trouble === undefined) void this.forceFlush()
    else this.#later()
  }

  forceFlush(): Promise<void> {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#sending ??= this.#sendAll().finally(() => {
      this.#sending = undefined
      this.#later()
    })
    return this.#sending
  }

  async shutdown(): Promise<void> {
    const { clock, exporter } = this.#parts
    this.#isClosed = true
    const terms = { clock, timeoutMs: closingMs, what: 'the collector' }
    await withDeadline(this.forceFlush(), terms).catch(() => {})
    const why = this.#trouble ?? 'the collector has not answered in time'
    this.#lose(this.#waiting.splice(0).length + this.#dropped, why)
    this.#dropped = 0
    exporter.shutdown().catch(() => {})
  }

  #later(): void {
    if (this.#isClosed || this.#sending !== undefined || this.#waiting.length === 0) return
    this.#timer ??= this.#parts.clock.setTimer(gatherMs, () => void this.forceFlush())
  }

  /** Ends at the first failure that may pass. */
  async #sendAll(): Promise<void> {
    const { collector, logger } = this.#parts
    while (this.#waiting.length > 0) {
      const batch = this.#waiting.slice(0, batchSpansMax)
      const error = await this.#send(batch)
      this.#lose(this.#dropped, `${spansWaitingMax} spans were waiting already`)
      this.#dropped = 0
      if (error !== undefined && !hopeless.includes(error.code)) {
        const reason = reasonOf(error)
        if (reason !== this.#trouble) logger.log('warn', 'traces-delayed', { collector, reason })
        this.#trouble = reason
        return
      }
      this.#waiting.splice(0, batch.length)
      if (error !== undefined) this.#lose(batch.length, reasonOf(error))
      else if (this.#trouble !== undefined) logger.log('info', 'traces-resumed', { collector })
      this.#trouble = undefined
    }
  }

  #send(batch: ReadableSpan[]): Promise<ExportError | undefined> {
    return new Promise<ExportError | undefined>((resolve) =>
      this.#parts.exporter.export(batch, ({ code, error }) =>
        resolve(code === 0 ? undefined : (error ?? new Error('the export has failed'))),
      ),
    ).catch((error: Error) => error)
  }

  #lose(spans: number, reason: string): void {
    const { collector, logger } = this.#parts
    if (spans > 0) logger.log('warn', 'traces-lost', { collector, spans, reason })
  }
}

/** The code is an HTTP status, or that of a socket. */
type ExportError = Error & { readonly code?: unknown }

function reasonOf(error: ExportError): string {
  const { code, message } = error
  // The exporter does not pass these statuses on.
  if (/retryable status/.test(message))
    return 'it is overloaded or cannot store spans (HTTP 429, 502, 503 or 504)'
  if (typeof code !== 'number') return describeError(error)
  const setting = code === 401 || code === 403 ? 'OTEL_EXPORTER_OTLP_HEADERS' : 'traces.url'
  return `HTTP ${code} ${message}; check ${setting}`
}
