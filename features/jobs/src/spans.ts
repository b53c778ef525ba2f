// The spans of jobs. They have names, ids and states, and nothing of an input, a result or an error.

import type { Tracer } from '@myelin/base'

/** By the conventions of OpenTelemetry for messaging. */
export function spanFacts(queue: string, id: string | undefined): Record<string, string> {
  return {
    'messaging.system': 'myelin',
    'messaging.destination.name': queue,
    ...(id !== undefined && { 'messaging.message.id': id }),
  }
}

/** `submit` gets the context for the job. */
export async function inSendSpan<Value>(
  tracer: Tracer,
  {
    queue,
    id,
    parent,
  }: {
    readonly queue: string
    readonly id?: string | undefined
    readonly parent: string | undefined
  },
  submit: (trace: string | undefined) => Promise<Value>,
): Promise<Value> {
  const attributes = spanFacts(queue, id)
  const span = tracer.begin(`send ${queue}`, { kind: 'producer', parent, attributes })
  try {
    const value = await submit(span.trace)
    span.end()
    return value
  } catch (error) {
    span.end(error)
    throw error
  }
}
