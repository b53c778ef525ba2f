// The header `traceparent` (W3C Trace Context §3.2): version, trace id, parent id and flags.

import type { SpanContext } from './open-telemetry-api.ts'

/** An id of zeros is invalid (§3.2.2.3, §3.2.2.4). */
const pattern = /^00-(?!0{32})([0-9a-f]{32})-(?!0{16})([0-9a-f]{16})-([0-9a-f]{2})$/

export function isTraceparent(value: unknown): value is string {
  return typeof value === 'string' && pattern.test(value)
}

/** Returns undefined for a context that is not valid. */
export function encodeTraceparent(context: SpanContext | undefined): string | undefined {
  if (context === undefined) return undefined
  const flags = context.traceFlags.toString(16).padStart(2, '0')
  const trace = `00-${context.traceId}-${context.spanId}-${flags}`.toLowerCase()
  return pattern.test(trace) ? trace : undefined
}

export function decodeTraceparent(trace: string | undefined): SpanContext | undefined {
  const [, traceId, spanId, flags = ''] = pattern.exec(trace ?? '') ?? []
  if (traceId === undefined || spanId === undefined) return undefined
  return { traceId, spanId, traceFlags: Number.parseInt(flags, 16), isRemote: true }
}
