// Gives the calls and handlers of a program their spans. An own agent and an attached one pass through
// the same code. Features and the door use the members behind these, so they add no spans.

import { isTracing, programTracer } from '@myelin/base/tracing'
import { isFeatureType, type MessageTypes } from '@myelin/wire'
import type { MeshMessaging, Messaging, StreamHandler } from '../messaging.ts'
import { callInSpan, handleInSpan, type Operation, type TracedMessage } from './message-spans.ts'

type Call<Target, Payload, Result> = (
  to: Target,
  type: string,
  payload: Payload,
  options?: object,
) => Result

/** Returns members that record spans. Further members of `inner`, its `mail` and its `topics` stay. */
export function withSpans<Members extends Messaging>(inner: Members, types: MessageTypes): Members {
  const { mail, topics } = inner
  const publish: typeof topics.publish = (topic, payload, options) =>
    callInSpan('publish', topic, options, (all) => topics.publish(topic, payload, all))
  const members: Omit<Messaging, 'broadcast' | 'messages'> = {
    send: sending(types, 'send', inner.send),
    sendMany: sending(types, 'send', inner.sendMany),
    request: sending(types, 'request', inner.request),
    requestStream: sending(types, 'stream', inner.requestStream),
    handle: (type, handler, options) => inner.handle(type, tracedHandler(handler), options),
    handleStream: (type, handler) => inner.handleStream(type, withoutTrace(handler)),
    mail: { ...mail, send: sending(types, 'send', mail.send) },
    topics: {
      ...topics,
      publish: (topic, payload, options) =>
        (isTracing() ? publish : topics.publish)(topic, payload, options),
      subscribe: (topic, use, options) => topics.subscribe(topic, tracedHandler(use), options),
    },
  }
  return { ...inner, ...members }
}

/** Does the same for a mesh. */
export function meshWithSpans<Mesh extends MeshMessaging>(inner: Mesh, types: MessageTypes): Mesh {
  const members: Omit<MeshMessaging, 'publish'> = {
    anycast: sending(types, 'request', inner.anycast),
    anycastStream: sending(types, 'stream', inner.anycastStream),
    subscribe: (topic, use, options) => inner.subscribe(topic, tracedHandler(use), options),
    serve: (topic, type, handler) => inner.serve(topic, type, tracedHandler(handler)),
  }
  return { ...inner, ...members }
}

function sending<Target, Payload, Result>(
  types: MessageTypes,
  operation: Operation,
  call: Call<Target, Payload, Result>,
): Call<Target, Payload, Result> {
  const traced: typeof call = (to, type, payload, options) =>
    isFeatureType(types, type)
      ? call(to, type, payload, options)
      : callInSpan(operation, type, options, (all) => call(to, type, payload, all))
  // The function with a closure stands apart, because it allocates for each call.
  return (to, type, payload, options) =>
    isTracing() ? traced(to, type, payload, options) : call(to, type, payload, options)
}

/** What is no function is the options of a reader, or a mistake that the agent reports. */
function tracedHandler<Given>(given: Given): Given {
  if (typeof given !== 'function') return given
  const handler = given as (message: TracedMessage) => unknown
  return ((message: TracedMessage) =>
    message.trace === undefined && !isTracing()
      ? handler(message)
      : handleInSpan(handler, message)) as Given
}

/** Streams carry no context. */
function withoutTrace(handler: StreamHandler): StreamHandler {
  if (typeof handler !== 'function') return handler
  return (...given) => programTracer.run(undefined, () => handler(...given))
}
