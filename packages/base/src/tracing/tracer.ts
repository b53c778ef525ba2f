// The `Tracer` port over OpenTelemetry. The SDK is looked up at each call, so a program may register
// it after it has made its agent.

import { describeError } from '../errors.ts'
import { noTracer, type Tracer, type TraceSpan, type TraceSpanOptions } from '../ports.ts'
import {
  type Context,
  errorStatus,
  registered,
  remoteSpan,
  rootContext,
  type Span,
  spanKey,
  spanKinds,
  type TracerProvider,
} from './open-telemetry-api.ts'
import { decodeTraceparent, encodeTraceparent } from './traceparent.ts'

/** Records with the SDK that the program has registered, and does nothing without one. */
export const programTracer: Tracer = tracerOf(undefined)

/** Whether the program has registered anything with OpenTelemetry. This is cheap enough for each message. */
export function isTracing(): boolean {
  return registered() !== undefined
}

/** Records with `own` instead. The active span is still that of the program. */
export function tracerOf(own: TracerProvider | undefined): Tracer {
  return {
    begin: (name, options) => {
      const provider = own ?? registered()?.trace
      return provider === undefined ? noTracer.begin(name, options) : begin(provider, name, options)
    },
    active: () => traceOf(registered()?.context?.active()),
    run: (trace, work) => (registered() === undefined ? work() : runIn(contextOf(trace), work)),
  }
}

function begin(provider: TracerProvider, name: string, options: TraceSpanOptions): TraceSpan {
  const { kind, parent, attributes = {} } = options
  const hasCaller = kind !== 'consumer' && kind !== 'server'
  const context = contextOf(parent, hasCaller ? registered()?.context?.active() : undefined)
  const all = { ...operationFacts(name, attributes), ...attributes }
  const span = provider
    .getTracer('myelin')
    .startSpan(name, { kind: spanKinds[kind], attributes: all }, context)
  return {
    // A span that is not sampled has a context too, which keeps later steps unsampled.
    trace: encodeTraceparent(span.spanContext()) ?? parent,
    run: (work) => runIn(context.setValue(spanKey, span), work),
    end: (error) => {
      if (error !== undefined) {
        const { code, name: type = '_OTHER' } = Object(error)
        span.setAttribute('error.type', String(typeof code === 'string' ? code : type))
        span.setStatus({ code: errorStatus, message: describeError(error) })
      }
      span.end()
    },
  }
}

function runIn<Value>(context: Context, work: () => Value): Value {
  const manager = registered()?.context
  return manager === undefined ? work() : manager.with(context, work)
}

/** It keeps the other values of `base`, such as baggage or the suppression of tracing. */
function contextOf(trace: string | undefined, base: Context = rootContext): Context {
  const remote = trace === traceOf(base) ? undefined : decodeTraceparent(trace)
  return remote === undefined ? base : base.setValue(spanKey, remoteSpan(remote))
}

function traceOf(context: Context | undefined): string | undefined {
  return encodeTraceparent((context?.getValue(spanKey) as Span | undefined)?.spanContext())
}

/** The conventions for messaging ask for the operation, with which they let a span's name begin. */
function operationFacts(name: string, attributes: object): Record<string, string> {
  if (!('messaging.system' in attributes)) return {}
  const [operation = ''] = name.split(' ', 1)
  const type = operation === 'process' || operation === 'receive' ? operation : 'send'
  return { 'messaging.operation.name': operation, 'messaging.operation.type': type }
}
