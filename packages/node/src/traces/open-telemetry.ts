// Traces by OpenTelemetry. Its API is an optional package that does nothing by itself: a program
// registers an SDK, or the setting `traces.url` names a collector and the agent registers one. Spans
// carry ids, names and states, and no payloads.

import { type Clock, describeError, type Logger, noTracer, type Tracer } from '@myelin/base'
import { importOptional } from '@myelin/base/optional'
import { NodeError } from '@myelin/feature'
import type { Context, SpanKind, TraceAPI } from '@opentelemetry/api'
import { importTracesApi, importTracesSdk } from './optional-packages.ts'
import { SpanQueue } from './span-queue.ts'

export interface TracesParts {
  /** Where spans are sent by OTLP over HTTP. Without it, the SDK of the program decides. */
  readonly url: string | undefined
  /** The name of the agent, which collectors show. */
  readonly name: string
  readonly clock: Clock
  readonly logger: Logger
}

export interface OpenedTracer extends AsyncDisposable {
  readonly tracer: Tracer
}

/** Throws `NODE_CONFIGURATION` if there is a URL but the packages are missing. */
export async function openTracer(parts: TracesParts): Promise<OpenedTracer> {
  const { url } = parts
  // The SDK of the program may have any version, because only the API is called.
  const api = await (url === undefined
    ? importTracesApi().catch(() => undefined)
    : loadTraces(importTracesApi))
  if (api === undefined) return { tracer: noTracer, [Symbol.asyncDispose]: async () => {} }
  const provider = url === undefined ? undefined : await openProvider(url, parts)
  return {
    tracer: tracerOf(api, provider ?? api.trace),
    [Symbol.asyncDispose]: async () => await provider?.shutdown(),
  }
}

async function openProvider(url: string, { name, clock, logger }: TracesParts) {
  const { trace, exporter, resources } = await loadTraces(importTracesSdk)
  const queue = { exporter: new exporter.OTLPTraceExporter({ url }), collector: new URL(url).host }
  return new trace.TracerProvider({
    resource: resources.resourceFromAttributes({ 'service.name': name }),
    spanProcessors: [new SpanQueue({ ...queue, clock, logger })],
  })
}

function tracerOf(
  api: typeof import('@opentelemetry/api'),
  source: Pick<TraceAPI, 'getTracer'>,
): Tracer {
  const { ROOT_CONTEXT, SpanStatusCode, trace } = api
  const kinds: Readonly<Record<string, SpanKind>> = {
    producer: api.SpanKind.PRODUCER,
    consumer: api.SpanKind.CONSUMER,
    client: api.SpanKind.CLIENT,
    server: api.SpanKind.SERVER,
  }
  const contextOf = (parent: string | undefined): Context => {
    const [, traceId, spanId, flags] = traceparent.exec(parent ?? '') ?? []
    if (traceId === undefined || spanId === undefined) return ROOT_CONTEXT
    const traceFlags = Number.parseInt(flags ?? '0', 16)
    return trace.setSpanContext(ROOT_CONTEXT, { traceId, spanId, traceFlags, isRemote: true })
  }
  return {
    begin: (name, { kind, parent, attributes = {} }) => {
      const all = { ...operationFacts(name, attributes), ...attributes }
      const options = { kind: kinds[kind] as SpanKind, attributes: all }
      const span = source.getTracer('myelin').startSpan(name, options, contextOf(parent))
      const context = span.spanContext()
      const isRecorded = api.isSpanContextValid(context) && span.isRecording()
      const flags = context.traceFlags.toString(16).padStart(2, '0')
      return {
        trace: isRecorded ? `00-${context.traceId}-${context.spanId}-${flags}` : parent,
        end: (error) => {
          if (error !== undefined)
            span.setStatus({ code: SpanStatusCode.ERROR, message: describeError(error) })
          span.end()
        },
      }
    },
  }
}

/** The conventions for messaging ask for the operation, with which they let a span's name begin. */
function operationFacts(name: string, attributes: object): Record<string, string> {
  if (!('messaging.system' in attributes)) return {}
  const [operation = ''] = name.split(' ', 1)
  const type = operation === 'deliver' ? 'send' : operation
  return { 'messaging.operation.name': operation, 'messaging.operation.type': type }
}

/** W3C Trace Context §3.2: version, trace id, parent id and flags. */
const traceparent = /^00-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})$/

function loadTraces<Module>(load: () => Promise<Module>): Promise<Module> {
  return importOptional(
    { part: 'traces', from: import.meta.url },
    load,
    (message, options) =>
      new NodeError('NODE_CONFIGURATION', `unless you remove traces.url, ${message}`, options),
  )
}
