// Gives the calls and handlers of a program their spans. An own agent and an attached one pass through
// the same code. Features and the door use the members behind these, so they add no spans.

import { isTracing, programTracer } from '@myelin/base/tracing'
import { isFeatureType, type MessageTypes } from '@myelin/wire'
import { callInSpan, handleInSpan, type Operation, type TracedMessage } from './message-spans.ts'
import { overlay } from './overlay.ts'

type Call = (first: string, second?: unknown, third?: unknown, fourth?: unknown) => unknown
type Calls<Name extends string> = Record<Name, Call>
type Mesh = Calls<'anycast' | 'anycastStream' | 'serve' | 'subscribe'>

interface Members
  extends Calls<'send' | 'sendMany' | 'request' | 'requestStream' | 'handle' | 'handleStream'> {
  readonly types: MessageTypes
  mesh: Mesh | undefined
  mail: Calls<'send'>
  topics: Calls<'publish' | 'subscribe'>
}

/** Replaces members of the agent. Call it when the agent has started, before its program gets it. */
export function traceMembers(whole: object): void {
  const agent = whole as Members
  const { types, mail, topics } = agent
  const sending = (operation: Operation, call: Call): Call => {
    const traced: Call = (to, type, payload, options) =>
      isFeatureType(types, type as string)
        ? call(to, type, payload, options)
        : callInSpan(operation, type as string, options, (all) => call(to, type, payload, all))
    return whileTracing(traced, call)
  }
  const publish: Call = (topic, payload, options) =>
    callInSpan('publish', topic, options, (all) => topics.publish(topic, payload, all))
  agent.send = sending('send', agent.send)
  agent.sendMany = sending('send', agent.sendMany)
  agent.request = sending('request', agent.request)
  agent.requestStream = sending('stream', agent.requestStream)
  agent.handle = handling(agent.handle)
  agent.handleStream = withoutTrace(agent.handleStream)
  agent.mail = { ...mail, send: sending('send', mail.send) }
  agent.topics = {
    ...topics,
    publish: whileTracing(publish, topics.publish),
    subscribe: handling(topics.subscribe),
  }
  replaceMesh(agent, (mesh) =>
    overlay(mesh, {
      anycast: sending('request', mesh.anycast.bind(mesh)),
      anycastStream: sending('stream', mesh.anycastStream.bind(mesh)),
      subscribe: handling(mesh.subscribe.bind(mesh)),
      serve: (topic: string, type: string, handler: unknown) =>
        mesh.serve(topic, type, tracedHandler(handler)),
    }),
  )
}

/** It is a function of its own, because one with a closure would allocate for each call. */
function whileTracing(traced: Call, plain: Call): Call {
  return (first, second, third, fourth) =>
    isTracing() ? traced(first, second, third, fourth) : plain(first, second, third, fourth)
}

function handling(register: Call): Call {
  return (subject, handler, options) => register(subject, tracedHandler(handler), options)
}

/** What is no function is the options of a reader, or a mistake that the agent reports. */
function tracedHandler(given: unknown): unknown {
  if (typeof given !== 'function') return given
  const handler = given as (message: TracedMessage) => unknown
  return (message: TracedMessage) =>
    message.trace === undefined && !isTracing() ? handler(message) : handleInSpan(handler, message)
}

/** Streams carry no context. */
function withoutTrace(register: Call): Call {
  return (type, handler) =>
    typeof handler === 'function'
      ? register(type, (...given: unknown[]) =>
          programTracer.run(undefined, () => handler(...given)),
        )
      : register(type, handler)
}

/** The mesh of an attached program comes and goes with the settings of its agent. */
function replaceMesh(agent: Members, trace: (mesh: Mesh) => Mesh): void {
  const { get, value } = Object.getOwnPropertyDescriptor(agent, 'mesh') ?? {}
  if (get === undefined) {
    agent.mesh = value && trace(value)
    return
  }
  let traced: Mesh | undefined
  const current = (): Mesh | undefined => {
    const mesh: Mesh | undefined = get.call(agent)
    traced ??= mesh && trace(mesh)
    return mesh && traced
  }
  Object.defineProperty(agent, 'mesh', { get: current })
}
