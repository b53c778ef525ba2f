// Lets the members of an agent take a contract in place of a message type (docs/guides/messages/contracts.md).
// Own and attached agents both use this layer, so they behave alike. A call with a name
// passes through it unchanged.

import { isPromise } from '@myelin/base'
import { type Contract, isContract } from '@myelin/base/contracts'
import type { MessageTypes } from '@myelin/wire'
import type { Received } from '../messages/message.ts'
import type { MeshMessaging, Messaging, Subscriber } from '../messaging.ts'
import type { TopicReader } from '../topics/ports.ts'
import type {
  ContractCalls,
  ContractHandle,
  ContractMail,
  ContractMesh,
  ContractMeshSends,
  ContractTopics,
} from './contract-calls.ts'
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

type Type = string | Contract
type Call<Target, Payload, Result, Of> = (
  to: Target,
  type: Of,
  payload: Payload,
  options?: object,
) => Result

export type WithContracts<Members extends Messaging> = Members &
  ContractCalls & {
    readonly handle: ContractHandle
    readonly mail: ContractMail
    readonly topics: ContractTopics
  }

export type MeshWithContracts<Mesh, Options, Registered> = Mesh &
  ContractMesh<Options, Registered> &
  ContractMeshSends

const sendOrders = new WeakMap<object, Order>()

/** Returns members that take contracts too. Further members of `inner`, its `mail` and its `topics` stay. */
export function withContracts<Members extends Messaging>(
  inner: Members,
  types: MessageTypes,
  closeSignal: AbortSignal,
): WithContracts<Members> {
  const { mail, topics } = inner
  const handle: Messaging<Type>['handle'] = (type, handler, options) =>
    isName(type)
      ? inner.handle(type, handler, options)
      : inner.handle(typeOf(types, type), checkedHandler(types, type, handler), options)
  const members: Omit<Messaging<Type>, 'handleStream'> = {
    send: sending(types, inner.send),
    sendMany: sending(types, inner.sendMany, checkInputs),
    request: requesting(types, inner.request),
    requestStream: streaming(types, inner.requestStream),
    broadcast: broadcasting(types, inner.broadcast),
    handle,
    messages: (type) =>
      isName(type)
        ? inner.messages(type)
        : readMessages((handler) => handle(type, handler), closeSignal),
    mail: {
      ...mail,
      send: sending(types, mail.send),
      inbox: (options) => {
        const given: readonly Type[] = Array.isArray(options?.types) ? options.types : []
        if (given.every(isName)) return mail.inbox(options as object | undefined)
        const names = given.map((type) => (isName(type) ? type : typeOf(types, type)))
        return checkedInbox(mail.inbox({ ...options, types: names }), given.filter(isContract))
      },
    },
    topics: {
      ...topics,
      publish: (topic, payload, options) =>
        isContract(options?.type)
          ? sendChecked(types, options.type, checkInput, payload, (type, one) =>
              topics.publish(topic, one, { ...options, type }),
            )
          : topics.publish(topic, payload, options as object | undefined),
      subscribe: subscribing(types, topics.subscribe),
    },
  }
  return { ...inner, ...members } as WithContracts<Members>
}

/** Does the same for a mesh. */
export function meshWithContracts<Mesh extends MeshMessaging, Options, Registered>(
  inner: Mesh,
  types: MessageTypes,
): MeshWithContracts<Mesh, Options, Registered> {
  const { broadcast, multicast } = inner
  const members: MeshMessaging<Type> = {
    anycast: requesting(types, inner.anycast),
    anycastStream: streaming(types, inner.anycastStream),
    serve: (topic, type, handler) =>
      isName(type)
        ? inner.serve(topic, type, handler)
        : inner.serve(topic, typeOf(types, type), checkedHandler(types, type, handler)),
    publish: (topic, payload, type) =>
      isName(type)
        ? inner.publish(topic, payload, type)
        : sendChecked(types, type, checkInput, payload, (name, one) =>
            inner.publish(topic, one, name),
          ),
    subscribe: subscribing(types, inner.subscribe),
    ...(broadcast && { broadcast: broadcasting(types, broadcast) }),
    ...(multicast && { multicast: sending(types, multicast) }),
  }
  return { ...inner, ...members } as MeshWithContracts<Mesh, Options, Registered>
}

async function sendChecked<Payload, Result>(
  types: MessageTypes,
  contract: Contract,
  check: (types: MessageTypes, contract: Contract, payload: Payload) => unknown,
  payload: Payload,
  call: (name: string, payload: Payload) => Result,
): Promise<Awaited<Result>> {
  const name = typeOf(types, contract)
  const order = orderOf(types.get(name) as object)
  return await inOrder(order, check(types, contract, payload), (value) =>
    call(name, value as Payload),
  )
}

function sending<Target, Payload, Result>(
  types: MessageTypes,
  send: Call<Target, Payload, Promise<Result>, string>,
  check: (types: MessageTypes, contract: Contract, payload: Payload) => unknown = checkInput,
): Call<Target, Payload, Promise<Result>, Type> {
  return (to, type, payload, options) =>
    isName(type)
      ? send(to, type, payload, options)
      : sendChecked(types, type, check, payload, (name, value) => send(to, name, value, options))
}

function requesting<Target>(
  types: MessageTypes,
  request: Call<Target, unknown, Promise<Received>, string>,
): Call<Target, unknown, Promise<Received>, Type> {
  return (to, type, payload, options) =>
    isName(type)
      ? request(to, type, payload, options)
      : sendChecked(types, type, checkInput, payload, (name, value) =>
          request(to, name, value, options),
        ).then((answer) => parseAnswer(type, answer))
}

function streaming<Target>(
  types: MessageTypes,
  request: Call<Target, unknown, AsyncIterableIterator<Received>, string>,
): Call<Target, unknown, AsyncIterableIterator<Received>, Type> {
  return (to, type, payload, options) =>
    isName(type)
      ? request(to, type, payload, options)
      : mapValues(
          () =>
            sendChecked(types, type, checkInput, payload, (name, one) =>
              request(to, name, one, options),
            ),
          (answer: Received) => parseAnswer(type, answer),
        )
}

function broadcasting<Result>(
  types: MessageTypes,
  broadcast: (type: string, payload: unknown, options?: object) => Promise<Result>,
): (type: Type, payload: unknown, options?: object) => Promise<Result> {
  return (type, payload, options) =>
    isName(type)
      ? broadcast(type, payload, options)
      : sendChecked(types, type, checkInput, payload, (name, value) =>
          broadcast(name, value, options),
        )
}

function subscribing(
  types: MessageTypes,
  subscribe: MeshMessaging['subscribe'],
): MeshMessaging<Type>['subscribe'] {
  return (topic, use, given) => {
    const options = typeof use === 'function' ? given : use
    const contract = options?.type
    if (isName(contract))
      return subscribe(topic, use as object | undefined, given as object | undefined)
    const { type: _, ...rest } = options ?? {}
    typeOf(types, contract)
    return typeof use === 'function'
      ? subscribe(topic, checkedSubscriber(contract, use as Subscriber), rest)
      : checkedTopicReader(contract, subscribe(topic, rest) as TopicReader)
  }
}

/** Whatever is no object is left to the member, which refuses it as it always does. */
function isName<Name extends string | undefined>(type: Name | Contract): type is Name {
  return typeof type !== 'object' || type === null
}

function orderOf(codec: object): Order {
  const order = sendOrders.get(codec) ?? {}
  sendOrders.set(codec, order)
  return order
}

function checkInputs(
  types: MessageTypes,
  contract: Contract,
  payloads: readonly unknown[],
): unknown {
  const checked: unknown[] = []
  for (const payload of payloads) {
    const one = checkInput(types, contract, payload)
    // A later payload may throw before anything waits for this one.
    if (isPromise(one)) one.catch(() => {})
    checked.push(one)
  }
  return checked.some((one) => isPromise(one)) ? Promise.all(checked) : checked
}
