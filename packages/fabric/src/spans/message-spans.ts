// The spans of calls and handlers, by the conventions of OpenTelemetry for messaging. A message gets
// spans only inside a trace, so that it never begins one. They name its type or topic and the code of
// an error, and neither the payload nor the peer.

import type { TraceSpan } from '@myelin/base'
import { programTracer as tracer } from '@myelin/base/tracing'
import { isStreamOfValues } from '../messages/streamed-answer.ts'

/** The call that a span stands for. `stream` is a request whose answer is streamed. */
export type Operation = 'send' | 'publish' | 'request' | 'stream'

export interface TracedMessage {
  readonly type: string
  readonly kind: string
  readonly timestampMs: number
  readonly topic?: string
  readonly trace?: string | undefined
}

/** Handlers would otherwise run in the span that was active when their connection was opened. */
const outsideTraces: TraceSpan = {
  trace: undefined,
  run: (work) => tracer.run(undefined, work),
  end: () => {},
}

/** Calls `call` with options that have the context of a new span, if the caller is in a trace. */
export function callInSpan<Result>(
  operation: Operation,
  destination: string,
  options: object | undefined,
  call: (options: object | undefined) => Result,
): Result {
  // The call itself refuses options of another shape.
  const isShaped = options === undefined || Object.getPrototypeOf(options ?? 0) === Object.prototype
  const { trace: parent } = Object(options) as Pick<TracedMessage, 'trace'>
  if (!isShaped || (parent ?? tracer.active()) === undefined) return call(options)
  const isRequest = operation === 'request' || operation === 'stream'
  const span = tracer.begin(`${isRequest ? 'request' : operation} ${destination}`, {
    kind: isRequest ? 'client' : 'producer',
    parent,
    attributes: factsOf(destination),
  })
  // Sessions and timers that the call starts outlive it.
  const work = () => outsideTraces.run(() => call({ ...Object(options), trace: span.trace }))
  return endAfter(span, work, () => operation === 'stream') as Result
}

/** Runs a handler inside a span that continues the trace of its message. */
export function handleInSpan<Message extends TracedMessage>(
  handler: (message: Message) => unknown,
  message: Message,
): unknown {
  const { type, kind, topic: destination = type, trace: parent } = message
  const span =
    parent === undefined
      ? outsideTraces
      : tracer.begin(`process ${destination}`, {
          kind: kind === 'request' ? 'server' : 'consumer',
          parent,
          attributes: factsOf(destination),
        })
  const work = () => span.run(() => handler(message))
  return endAfter(span, work, (result) => isStreamOfValues(result, message))
}

function factsOf(destination: string): Record<string, string> {
  return { 'messaging.system': 'myelin', 'messaging.destination.name': destination }
}

/** Ends the span when the work has: at once, with its promise, or with its last value. */
function endAfter(
  span: TraceSpan,
  work: () => unknown,
  isStream: (result: unknown) => boolean,
): unknown {
  const fail = (error: unknown): never => {
    span.end(withoutText(error))
    throw error
  }
  const finish = (result: unknown): unknown => {
    if (isStream(result) && typeof Object(result).next === 'function')
      return iterateIn(span, result as AsyncIterator<unknown>)
    span.end()
    return result
  }
  let result: unknown
  try {
    result = work()
  } catch (error) {
    fail(error)
  }
  return result instanceof Promise ? result.then(finish, fail) : finish(result)
}

/** Changes the iterator itself, because a generator around it would delay `return` until the next value. */
function iterateIn(span: TraceSpan, iterator: AsyncIterator<unknown>): unknown {
  let isOpen = true
  const end = (error?: unknown): void => {
    if (isOpen) span.end(error)
    isOpen = false
  }
  for (const name of ['next', 'return'] as const) {
    const step = iterator[name]?.bind(iterator) as ((value?: unknown) => unknown) | undefined
    if (step === undefined) continue
    const watch = { ...span, end: (error?: unknown) => error === undefined || end(error) }
    const isLast = (result: unknown): false => {
      if (Object(result).done === true) end()
      return false
    }
    const traced = (value?: unknown) => endAfter(watch, () => span.run(() => step(value)), isLast)
    Reflect.defineProperty(iterator, name, { value: traced, configurable: true, writable: true })
  }
  return iterator
}

/** The text of an error may quote a payload. */
function withoutText(error: unknown): Error {
  const { code, name } = Object(error)
  const type = String(typeof code === 'string' ? code : (name ?? '_OTHER'))
  return Object.assign(new Error(type), { name: type })
}
