// The tracer of an agent. Its spans go to the OpenTelemetry SDK of the program, or to the collector
// that the setting `traces.url` names. They carry ids, names and states, and no payloads.

import { readFileSync } from 'node:fs'
import type { Clock, Logger, Tracer } from '@myelin/base'
import { importOptional } from '@myelin/base/optional'
import { programTracer, tracerOf } from '@myelin/base/tracing'
import { NodeError } from '@myelin/feature'
import type { HttpRules } from '@myelin/transport/http'
import { importTracesSdk } from './optional-packages.ts'
import { SpanQueue } from './span-queue.ts'

export interface TracesParts {
  /** Where spans are sent by OTLP over HTTP. Without it, the SDK of the program decides. */
  readonly url: string | undefined
  /** The proxy and the TLS rules for the requests to that collector. */
  readonly http?: HttpRules | undefined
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
  if (url === undefined) return { tracer: programTracer, [Symbol.asyncDispose]: async () => {} }
  const provider = await openProvider(url, parts)
  return { tracer: tracerOf(provider), [Symbol.asyncDispose]: () => provider.shutdown() }
}

async function openProvider(url: string, { http, name, clock, logger }: TracesParts) {
  const { trace, exporter, resources } = await loadTraces(importTracesSdk)
  const { HttpClient } = await import('@myelin/transport/http')
  const [ca, cert, key] = ['CERTIFICATE', 'CLIENT_CERTIFICATE', 'CLIENT_KEY'].map(exporterFile)
  // OTEL_EXPORTER_OTLP_HEADERS may hold a login.
  const options = { rules: http, tls: { ca, cert, key }, idleMs: Infinity, hasCredentials: true }
  const httpAgentOptions = () => new HttpClient(options).agentFor(new URL(url))
  const queue = {
    exporter: new exporter.OTLPTraceExporter({ url, httpAgentOptions }),
    collector: new URL(url).host,
  }
  return new trace.TracerProvider({
    resource: resources.resourceFromAttributes({ 'service.name': name }),
    spanProcessors: [new SpanQueue({ ...queue, clock, logger })],
  })
}

/** The exporter reads these variables of OpenTelemetry only for connections that it opens itself. */
function exporterFile(name: string): Buffer | undefined {
  const { env } = process
  const path = env[`OTEL_EXPORTER_OTLP_TRACES_${name}`] || env[`OTEL_EXPORTER_OTLP_${name}`]
  return path ? readFileSync(path) : undefined
}

function loadTraces<Module>(load: () => Promise<Module>): Promise<Module> {
  return importOptional(
    { part: 'traces', from: import.meta.url },
    load,
    (message, options) =>
      new NodeError('NODE_CONFIGURATION', `unless you remove traces.url, ${message}`, options),
  )
}
