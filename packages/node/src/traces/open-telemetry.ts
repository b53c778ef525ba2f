// Traces by OpenTelemetry. Its API is an optional package that does nothing by itself: a program
// registers an SDK, or the setting `traces.url` names a collector and the agent registers one. Spans
// carry ids, names and states, and no payloads.

import { type Clock, describeError, type Logger, noTracer, type Tracer } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import type { Context, SpanKind, TraceAPI } from '@opentelemetry/api'
import { SpanQueue } from './span-queue.ts'

const apiName = '@opentelemetry/api'
const sdkNames = ['@opentelemetry/sdk-trace', '@opentelemetry/exporter-trace-otlp-http'] as const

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
  const api = await import(apiName).catch(() => undefined)
  if (api === undefined) {
    if (url !== undefined) throw missing()
    return { tracer: noTracer, [Symbol.asyncDispose]: async () => {} }
  }
  const provider = url === undefined ? undefined : await openProvider(url, parts)
  const source = provider ?? (api as { readonly trace: TraceAPI }).trace
  return {
    tracer: tracerOf(api as typeof import('@opentelemetry/api'), source),
    [Symbol.asyncDispose]: async () => await provider?.shutdown(),
  }
}

async function openProvider(url: string, { name, clock, logger }: TracesParts) {
  const [sdk, exporter, resources] = await Promise.all([
    import(sdkNames[0]),
    import(sdkNames[1]),
    import('@opentelemetry/resources'),
  ]).catch((cause: unknown) => {
    throw missing(cause)
  })
  const { TracerProvider } = sdk as typeof import('@opentelemetry/sdk-trace')
  const { OTLPTraceExporter } = exporter as typeof import('@opentelemetry/exporter-trace-otlp-http')
  const queue = { exporter: new OTLPTraceExporter({ url }), collector: new URL(url).host }
  return new TracerProvider({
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

function missing(cause?: unknown): NodeError {
  const message = 'traces need optional packages; remove traces.url, or run: myelin install traces'
  return new NodeError('NODE_CONFIGURATION', message, { cause, kind: 'usage' })
}
