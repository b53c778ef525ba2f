// The message types that every agent knows: six for the work of a swarm; data, echo, ping and pong;
// and the four layer messages of neural networks. Their numbers never change (task 0x10, status
// 0x11, neural update 0x20, coordination 0x30).

import { assert, isBytes, ok } from '@myelin/base'
import {
  bytes,
  type Check,
  count,
  either,
  finite,
  flag,
  fraction,
  listOf,
  mapOf,
  oneOf,
  optional,
  text,
  where,
} from '@myelin/base/check'
import { WireError } from '../errors.ts'
import {
  detailBytesMax,
  discoveryRecordBytesMax,
  discoveryRecordsMax,
  identifierBytesMax,
  messageTypeIdCustomMin,
  parametersMax,
  pingNonceBytes,
  tensorRankMax,
  tensorsMax,
} from '../limits.ts'
import {
  type BackwardData,
  backwardData,
  type ForwardData,
  forwardData,
  type HebbianData,
  hebbianData,
  type WeightSync,
  weightSync,
} from '../nnp/neural-data.ts'
import { jsonType } from './json-type.ts'
import { type SchemaTypeOptions, schemaType } from './message-schema.ts'
import {
  builtInNameProblem,
  type MessageType,
  MessageTypes,
  type MessageTypesOptions,
} from './message-types.ts'

/** A task for an agent. */
export interface TaskAssignment {
  taskId: string
  /** What has to be done, in the application's own words, such as `train` or `evaluate`. */
  kind: string
  round: number
  /** How long the worker has, in ms from the time at which it gets the task. */
  deadlineMs?: number
  parameters: Record<string, number | string | boolean>
  body: Uint8Array
}

/** A report about an agent's work. */
export interface StatusUpdate {
  state: 'idle' | 'ready' | 'busy' | 'done' | 'failed'
  taskId?: string
  /** From 0 to 1. */
  progress?: number
  metrics?: Record<string, number>
  detail?: string
}

/** The parameters of a model, or changes to them. */
export interface NeuralUpdate {
  model: string
  /** The task that it answers, if any. */
  taskId?: string
  round: number
  kind: 'weights' | 'gradients' | 'delta'
  /** The number of examples that it was trained with, which is its weight in an average. */
  examples: number
  loss?: number
  /** The shape of each tensor, in order; `[]` is a scalar. */
  shapes: number[][]
  /** How `data` is compressed, if it is. Only send what the receiver has asked for. */
  encoding?: string
  /** The values of the tensors one after the other, as little-endian 32-bit floats unless encoded. */
  data: Uint8Array
}

/** A message that coordinates agents. */
export interface Coordination {
  action: string
  /** The leader's term, if the action belongs to one. */
  term?: number
  body: Uint8Array
}

/** A message about the presence of agents. */
export interface Discovery {
  action: 'announce' | 'query' | 'leave'
  /** Signed peer records. */
  records: Uint8Array[]
}

/** A sign of life. */
export interface Heartbeat {
  sequence: number
  /** Unix time in ms. */
  sentMs: number
}

/** A pong contains the nonce of its ping. */
export interface Ping {
  /** Eight bytes. */
  nonce: Uint8Array
}

/** The answer to a ping. */
export type Pong = Ping

/** The payload of each built-in type. It makes sending and handling type-safe. */
export interface BuiltInPayloads {
  data: Uint8Array
  echo: Uint8Array
  ping: Ping
  pong: Pong
  heartbeat: Heartbeat
  'task-assignment': TaskAssignment
  'status-update': StatusUpdate
  'neural-update': NeuralUpdate
  'forward-data': ForwardData
  'backward-data': BackwardData
  'hebbian-data': HebbianData
  'weight-sync': WeightSync
  coordination: Coordination
  discovery: Discovery
}

/** The name of a built-in message type. */
export type BuiltInName = keyof BuiltInPayloads

const identifier = text(identifierBytesMax)
const parameter = either(either(finite, text(detailBytesMax)), flag)
const ping: { nonce: Check<Uint8Array> } = { nonce: bytes(pingNonceBytes) }

const record = where(
  bytes(),
  ({ length }) => length > 0 && length <= discoveryRecordBytesMax,
  `a peer record of 1 to ${discoveryRecordBytesMax} bytes`,
)

/** The built-in types by name. */
export const builtInTypes: {
  readonly [Name in BuiltInName]: FixedType<BuiltInPayloads[Name]>
} = {
  data: rawType('data', 1),
  echo: rawType('echo', 2),
  ping: fixedType({ name: 'ping', id: 3, schema: ping }),
  pong: fixedType({ name: 'pong', id: 4, schema: ping }),
  heartbeat: fixedType<Heartbeat>({
    name: 'heartbeat',
    id: 5,
    schema: { sequence: count, sentMs: count },
  }),
  'task-assignment': fixedType<TaskAssignment>({
    name: 'task-assignment',
    id: 0x10,
    resource: ({ kind }) => `task/${kind}`,
    schema: {
      taskId: identifier,
      kind: identifier,
      round: count,
      deadlineMs: optional(count),
      parameters: mapOf(parameter, parametersMax, identifierBytesMax),
      body: bytes(),
    },
  }),
  'status-update': fixedType<StatusUpdate>({
    name: 'status-update',
    id: 0x11,
    schema: {
      state: oneOf('idle', 'ready', 'busy', 'done', 'failed'),
      taskId: optional(identifier),
      progress: optional(fraction),
      metrics: optional(mapOf(finite, parametersMax, identifierBytesMax)),
      detail: optional(text(detailBytesMax)),
    },
  }),
  'neural-update': fixedType<NeuralUpdate>({
    name: 'neural-update',
    id: 0x20,
    resource: ({ model }) => `model/${model}`,
    schema: {
      model: identifier,
      taskId: optional(identifier),
      round: count,
      kind: oneOf('weights', 'gradients', 'delta'),
      examples: count,
      loss: optional(finite),
      shapes: listOf(listOf(count, tensorRankMax), tensorsMax),
      encoding: optional(identifier),
      data: bytes(),
    },
    relate: ({ shapes, encoding, data }) =>
      encoding !== undefined || elementsOf(shapes) * 4 === data.length
        ? undefined
        : 'data_length_invalid',
  }),
  'forward-data': layerType('forward-data', 0x24, forwardData),
  'backward-data': layerType('backward-data', 0x25, backwardData),
  'hebbian-data': layerType('hebbian-data', 0x26, hebbianData),
  'weight-sync': layerType('weight-sync', 0x27, weightSync),
  coordination: fixedType<Coordination>({
    name: 'coordination',
    id: 0x30,
    schema: { action: identifier, term: optional(count), body: bytes() },
  }),
  discovery: fixedType<Discovery>({
    name: 'discovery',
    id: 0x31,
    schema: {
      action: oneOf('announce', 'query', 'leave'),
      records: listOf(record, discoveryRecordsMax),
    },
  }),
}

/** Makes a registry with the built-in types and `json`, to which an application can add its own. */
export function builtInMessageTypes(
  options: Omit<MessageTypesOptions, 'fixed' | 'defaults'> = {},
): MessageTypes {
  const fixed = Object.values(builtInTypes) as MessageType[]
  return new MessageTypes({ ...options, fixed, defaults: [jsonType({ name: 'json' })] })
}

type FixedType<Payload> = MessageType<Payload> & { readonly id: number }

/** For payloads of plain bytes, which are neither copied nor checked. */
function rawType(name: string, id: number): FixedType<Uint8Array> {
  const encode = (payload: Uint8Array) => {
    if (isBytes(payload)) return payload
    throw payloadError(name, `a payload of ${name} must be a Uint8Array`)
  }
  return { name, id, encode, decode: (payload) => ok(payload) }
}

function fixedType<Payload extends object>(
  options: SchemaTypeOptions<Payload> & { readonly id: number },
): FixedType<Payload> {
  assert(options.id < messageTypeIdCustomMin, 'built-in numbers are below those of applications')
  return explainingName({ ...schemaType(options), id: options.id })
}

/** Permissions can be limited to single layers of a network. */
function layerType<Payload extends { readonly layer: number }>(
  name: string,
  id: number,
  codec: Pick<MessageType<Payload>, 'encode' | 'decode'>,
): FixedType<Payload> {
  return explainingName({ name, id, resource: ({ layer }) => `layer/${layer}`, ...codec })
}

/** A payload that does not fit often comes from a program that takes the name for a free one. */
function explainingName<Payload>(type: FixedType<Payload>): FixedType<Payload> {
  const encode = (payload: Payload) => {
    try {
      return type.encode(payload)
    } catch (error) {
      throw payloadError(type.name, (error as Error).message, error)
    }
  }
  return { ...type, encode }
}

function payloadError(name: string, fault: string, cause?: unknown): WireError {
  return new WireError('WIRE_PAYLOAD_INVALID', `${fault}; ${builtInNameProblem(name)}`, cause)
}

/** Impossible dimensions overflow to a number that no payload's length equals. */
function elementsOf(shapes: readonly (readonly number[])[]): number {
  let elements = 0
  for (const shape of shapes) elements += shape.reduce((product, size) => product * size, 1)
  return elements
}
