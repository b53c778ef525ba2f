// Applies a contract to what an agent sends and receives. The payload is JSON unless the program has
// registered a codec under the contract's name. A synchronous schema delays nothing, and an
// asynchronous one keeps the order of the messages of its type.

import { err, isPromise, ok } from '@myelin/base'
import {
  type Contract,
  type ContractSide,
  isContract,
  type Parsed,
  parseSide,
} from '@myelin/base/contracts'
import { warnOnce } from '@myelin/base/options'
import { outgoingValue } from '@myelin/base/outgoing-value'
import { FabricError, Refusal } from '@myelin/connections'
import {
  builtInTypes,
  jsonType,
  type MessageType,
  type MessageTypes,
  WireError,
} from '@myelin/wire'
import type { HandlerInput, Received } from '../messages/message.ts'
import { isStreamOfValues } from '../messages/streamed-answer.ts'

type Eventual<Value> = Value | Promise<Value>

/** The last parse in progress, for a sender's or a receiver's messages of one type. */
export interface Order {
  last?: Promise<unknown> | undefined
}

/** The contracts whose refusals have been reported, by side. Peers decide how many there are. */
const reported = { input: new WeakSet<Contract>(), output: new WeakSet<Contract>() }
const known = new WeakSet<object>()

/** Returns the name of a contract's message type, which it registers if necessary. */
export function typeOf(types: MessageTypes, contract: Contract): string {
  if (!isContract(contract)) {
    const message = 'a message type must be a name, or the result of contract()'
    throw new FabricError('FABRIC_OPTION', message, { kind: 'usage' })
  }
  const { name } = contract
  if (known.has(types.get(name) as object)) return name
  try {
    // This also replaces a type that the agent knows only by its name.
    types.register(jsonType({ name }))
  } catch (error) {
    // The codec of a built-in type would refuse the contract's fields, or drop them.
    const isTaken = error instanceof WireError && error.code === 'WIRE_TYPE_DUPLICATE'
    if (!isTaken || Object.hasOwn(builtInTypes, name)) throw error
  }
  known.add(types.get(name) as object)
  return name
}

/** Calls `next` at once if it can, and otherwise after the earlier calls with this `order`. */
export function inOrder<Value, Next>(
  order: Order,
  value: Eventual<Value>,
  next: (value: Value) => Next,
): Eventual<Next> {
  if (order.last === undefined && !isPromise(value)) return next(value)
  const turn = Promise.allSettled([order.last, value])
  const result = turn.then(() => value).then(next)
  const last = turn
    .then(() => value)
    .catch(() => {})
    .then(() => {
      if (order.last === last) order.last = undefined
    })
  order.last = last
  return result
}

/** Returns the payload that a caller sends. Throws `FABRIC_PAYLOAD`. */
export function checkInput(
  types: MessageTypes,
  contract: Contract,
  value: unknown,
): Eventual<unknown> {
  return inOrder({}, outgoing(types, contract, 'input', value), (checked) => {
    if (!checked.ok) throw new FabricError('FABRIC_PAYLOAD', checked.fault, { kind: 'usage' })
    // JSON has no undefined.
    return checked.value ?? null
  })
}

/** Returns an answer with its parsed payload. Throws `FABRIC_PAYLOAD`. */
export async function parseAnswer(contract: Contract, answer: Received): Promise<Received> {
  const isEmpty = answer.type === 'data' && (answer.payload as Uint8Array).length === 0
  const parsed = await parseArrived(contract, 'output', isEmpty ? undefined : answer.payload)
  if (!parsed.ok) throw new FabricError('FABRIC_PAYLOAD', parsed.fault, { kind: 'protocol' })
  return { ...answer, payload: parsed.value }
}

/** Parses the payload of a message. A refusal is reported here if its sender does not learn of it. */
export function parseInput(
  contract: Contract,
  { payload, isAwaited }: Pick<Received, 'payload' | 'isAwaited'>,
): Eventual<Parsed> {
  return inOrder({}, parseArrived(contract, 'input', payload), (parsed) => {
    if (!parsed.ok && !isAwaited) report(contract, 'input', parsed.fault)
    return parsed
  })
}

/** Returns a handler that parses each input, and checks each answer. */
export function checkedHandler(
  types: MessageTypes,
  contract: Contract,
  handler: (message: HandlerInput) => unknown,
): (message: HandlerInput) => unknown {
  const order: Order = {}
  const check = (value: unknown) =>
    inOrder({}, outgoing(types, contract, 'output', value), (parsed) => {
      if (parsed.ok) return parsed.value
      report(contract, 'output', parsed.fault)
      throw new Refusal(parsed.fault)
    })
  return (message) =>
    inOrder(order, parseInput(contract, message), (parsed) => {
      if (!parsed.ok) throw new Refusal(parsed.fault)
      // A copy would lack the signal and the deadline.
      const result = handler(Object.assign(message, { payload: parsed.value }))
      if (message.kind !== 'request') return result
      return inOrder({}, result, (answer) =>
        isStreamOfValues(answer, message) ? mapValues(() => answer, check) : check(answer),
      )
    })
}

/**
 * Maps the values of a source that is opened on the first read. Unlike a generator, it passes
 * `return` on at once, also while it waits for a value.
 */
export function mapValues<Value, Mapped>(
  open: () => Eventual<AsyncIterable<Value> | Generator<Value>>,
  map: (value: Value) => Eventual<Mapped>,
): AsyncIterableIterator<Mapped> {
  const done = { done: true, value: undefined } as const
  let opened: Promise<AsyncIterator<Value> | Iterator<Value>> | undefined
  let isLeft = false
  const begin = async () => {
    const source = await open()
    return Symbol.asyncIterator in source ? source[Symbol.asyncIterator]() : source
  }
  const leave = async () => {
    isLeft = true
    await (await opened?.catch(() => {}))?.return?.(undefined)
    return done
  }
  return {
    async next() {
      if (isLeft) return done
      opened ??= begin()
      try {
        const next = await (await opened).next()
        return next.done ? done : { done: false, value: await map(next.value) }
      } catch (error) {
        await leave()
        throw error
      }
    },
    return: leave,
    [Symbol.asyncIterator]() {
      return this
    },
  }
}

/** Checks a value as its receiver will get it, and leaves out the fields that are not declared. */
function outgoing(
  types: MessageTypes,
  contract: Contract,
  side: ContractSide,
  value: unknown,
): Eventual<Parsed> {
  if (contract[side] === undefined) return ok(value)
  if (value == null) return outgoingValue(contract, side, () => value)
  const codec = types.get(typeOf(types, contract)) as MessageType
  let bytes: Uint8Array
  try {
    bytes = codec.encode(value)
  } catch (error) {
    if (!(error instanceof WireError)) throw error
    const noun = side === 'input' ? side : 'answer'
    return err(`the ${noun} of "${contract.name}" cannot be sent: ${error.message}`)
  }
  return outgoingValue(contract, side, () => {
    const decoded = codec.decode(bytes)
    if (decoded.ok) return decoded.value
    const message = `the type "${contract.name}" cannot read its own payload: ${decoded.fault}`
    throw new FabricError('FABRIC_PAYLOAD', message, { kind: 'usage' })
  })
}

/** JSON and Python have one value for nothing, and a schema may expect either of JavaScript's two. */
function parseArrived(contract: Contract, side: ContractSide, value: unknown): Eventual<Parsed> {
  const first = parseSide(contract, side, value)
  if (value != null) return first
  const other = () => parseSide(contract, side, value === null ? undefined : null)
  return inOrder({}, first, (parsed) => (parsed.ok ? parsed : other())) as Eventual<Parsed>
}

function report(contract: Contract, side: ContractSide, fault: string): void {
  if (reported[side].has(contract)) return
  reported[side].add(contract)
  warnOnce('CONTRACT_REFUSED', `${fault}; further refusals are not reported`)
}
