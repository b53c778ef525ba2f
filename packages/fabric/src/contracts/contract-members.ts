// Lets the members of an agent take a contract in place of a message type (docs/guides/contracts.md).
// Own and attached agents both use this layer, so they behave alike. A call with a name
// passes through it unchanged.

import { isPromise } from '@myelin/base'
import { type Contract, isContract } from '@myelin/base/contracts'
import type { MessageTypes } from '@myelin/wire'
import type { Received } from '../messages/message.ts'
import {
  checkedHandler,
  checkInput,
  inOrder,
  mapValues,
  type Order,
  parseAnswer,
  typeOf,
} from './contract-checks.ts'
import {
  checkedInbox,
  checkedSubscriber,
  checkedTopicReader,
  readMessages,
} from './contract-readers.ts'

/** A member with any signature. Its result is passed on unchanged. */
type Member = (...parameters: unknown[]) => never
type Members = Record<string, Member>
type Wrapper = (member: Member) => (...parameters: never[]) => unknown
type TypeOption = { readonly type?: unknown } | undefined

interface Messaging {
  readonly types: MessageTypes
  readonly mail: object
  readonly topics: object
}

const sendOrders = new WeakMap<object, Order>()

/** Replaces the members of an agent, of its `mail` and of its `topics`. */
export function acceptContracts(agent: Messaging, closeSignal: AbortSignal): void {
  const { types } = agent
  const { send, sendMany, request, stream, broadcast, publish, subscribe } = wrappersOf(types)
  const handle: Wrapper = (member) => (type: unknown, handler: Member, options: unknown) =>
    isName(type)
      ? member(type, handler, options)
      : member(
          typeOf(types, type as Contract),
          checkedHandler(types, type as Contract, handler),
          options,
        )
  const messages: Wrapper = (member) => (type: unknown) =>
    isName(type)
      ? member(type)
      : readMessages(
          (handler) => (agent as unknown as Members).handle?.(type, handler) as never,
          closeSignal,
        )
  const inbox: Wrapper = (member) => (options?: { readonly types?: unknown }) => {
    const given: unknown[] = Array.isArray(options?.types) ? options.types : []
    if (given.every(isName)) return member(options)
    const names = given.map((type) => (isName(type) ? type : typeOf(types, type as Contract)))
    return checkedInbox(member({ ...options, types: names }), given.filter(isContract))
  }
  wrap(agent, { send, sendMany, request, requestStream: stream, broadcast, handle, messages })
  wrap(agent.mail, { send, inbox })
  wrap(agent.topics, { publish, subscribe })
}

/** Replaces those members of a mesh that it has. */
export function acceptMeshContracts(mesh: object, types: MessageTypes): void {
  const { send, request, stream, broadcast, sendChecked, subscribe } = wrappersOf(types)
  const publish: Wrapper = (member) => (topic: unknown, payload: unknown, type: unknown) =>
    isName(type)
      ? member(topic, payload, type)
      : sendChecked(type, payload, (name, value) => member(topic, value, name))
  const serve: Wrapper = (member) => (topic: unknown, type: unknown, handler: Member) =>
    isName(type)
      ? member(topic, type, handler)
      : member(
          topic,
          typeOf(types, type as Contract),
          checkedHandler(types, type as Contract, handler),
        )
  const calls = { anycast: request, anycastStream: stream, multicast: send }
  wrap(mesh, { ...calls, broadcast, publish, serve, subscribe })
}

function wrappersOf(types: MessageTypes) {
  const sendChecked = async (
    type: unknown,
    payload: unknown,
    call: (name: string, payload: unknown) => unknown,
    check = checkInput,
  ): Promise<unknown> => {
    const name = typeOf(types, type as Contract)
    const codec = types.get(name) as object
    const order = sendOrders.get(codec) ?? {}
    sendOrders.set(codec, order)
    return await inOrder(order, check(types, type as Contract, payload), (value) =>
      call(name, value),
    )
  }
  const send: Wrapper =
    (member) => (to: unknown, type: unknown, payload: unknown, options: unknown) =>
      isName(type)
        ? member(to, type, payload, options)
        : sendChecked(type, payload, (name, value) => member(to, name, value, options))
  const sendMany: Wrapper =
    (member) => (to: unknown, type: unknown, payloads: unknown, options: unknown) =>
      isName(type)
        ? member(to, type, payloads, options)
        : sendChecked(type, payloads, (name, all) => member(to, name, all, options), checkInputs)
  const request: Wrapper =
    (member) => (to: unknown, type: unknown, payload: unknown, options: unknown) =>
      isName(type)
        ? member(to, type, payload, options)
        : sendChecked(type, payload, (name, value) => member(to, name, value, options)).then(
            (answer) => parseAnswer(type as Contract, answer as Received),
          )
  const stream: Wrapper =
    (member) => (to: unknown, type: unknown, payload: unknown, options: unknown) =>
      isName(type)
        ? member(to, type, payload, options)
        : mapValues(
            () =>
              sendChecked(type, payload, (name, one) => member(to, name, one, options)) as never,
            (answer: Received) => parseAnswer(type as Contract, answer),
          )
  const broadcast: Wrapper = (member) => (type: unknown, payload: unknown, options: unknown) =>
    isName(type)
      ? member(type, payload, options)
      : sendChecked(type, payload, (name, value) => member(name, value, options))
  const publish: Wrapper = (member) => (topic: unknown, payload: unknown, options: TypeOption) =>
    isContract(options?.type)
      ? sendChecked(options.type, payload, (type, one) => member(topic, one, { ...options, type }))
      : member(topic, payload, options)
  const subscribe: Wrapper =
    (member) => (topic: unknown, use: Member | TypeOption, given: TypeOption) => {
      const options = typeof use === 'function' ? given : use
      if (isName(options?.type)) return member(topic, use, given)
      const { type, ...rest } = options as { readonly type: Contract }
      typeOf(types, type)
      return typeof use === 'function'
        ? member(topic, checkedSubscriber(type, use), rest)
        : checkedTopicReader(type, member(topic, rest))
    }
  return { sendChecked, send, sendMany, request, stream, broadcast, publish, subscribe }
}

/** Whatever is no object is left to the member, which refuses it as it always does. */
function isName(type: unknown): boolean {
  return typeof type !== 'object' || type === null
}

function checkInputs(types: MessageTypes, contract: Contract, payloads: unknown): unknown {
  const checked: unknown[] = []
  for (const payload of payloads as unknown[]) {
    const one = checkInput(types, contract, payload)
    // A later payload may throw before anything waits for this one.
    if (isPromise(one)) one.catch(() => {})
    checked.push(one)
  }
  return checked.some((one) => isPromise(one)) ? Promise.all(checked) : checked
}

function wrap(target: object, wrappers: Record<string, Wrapper>): void {
  const members = target as Members
  for (const [name, wrapper] of Object.entries(wrappers)) {
    const member = members[name]
    if (member !== undefined) members[name] = wrapper(member.bind(target)) as Member
  }
}
