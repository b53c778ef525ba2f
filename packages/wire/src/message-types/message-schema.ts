// Schemas for payloads that are MessagePack maps. All fields have to be known, present unless they
// are optional, and valid. A fault names the field: `task_id_missing`, `round_invalid`,
// `unknown_field`. On the wire, fields have names in snake_case (`deadlineMs` is `deadline_ms`), as
// in the envelope.

import { checkedVerdict, err, ok, type Result } from '@myelin/base'
import {
  bytes,
  type Check,
  count,
  either,
  finite,
  flag,
  fraction,
  isPlainObject,
  listOf,
  mapOf,
  oneOf,
  optional,
  type Schema,
  text,
} from '@myelin/base/check'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { decodeMsgpack, encodeMsgpack } from '../encoding/msgpack.ts'
import { namingField } from '../encoding/refused-field.ts'
import { WireError } from '../errors.ts'
import type { MessageType } from './message-types.ts'

/** Options of `schemaType`. */
export interface SchemaTypeOptions<Payload> {
  readonly name: string
  readonly id?: number
  /** The capability bits that a peer needs to send or receive it. By default it needs none. */
  readonly capabilities?: number
  /**
   * Returns the resource of a message, such as `model/digits`. Roles and tokens can be limited to
   * resources.
   */
  readonly resource?: (payload: Payload) => string
  readonly schema: Schema<Payload>
  /** Checks relations between fields. Returns a fault, or undefined if they are valid. */
  readonly relate?: (payload: Payload) => string | undefined
}

const schemaTypeRules: OptionRules<SchemaTypeOptions<object>> = {
  name: is.text,
  id: is.number,
  capabilities: is.number,
  resource: is.callback,
  schema: is.object,
  relate: is.callback,
}

/** Makes a message type whose payload is a map with the fields of a schema. */
export function schemaType<Payload extends object>(
  options: SchemaTypeOptions<Payload>,
): MessageType<Payload> {
  checkOptions('schemaType', options, schemaTypeRules)
  const { name, id, capabilities, resource, schema, relate } = options
  const fields = Object.entries<Check<unknown>>(schema).map(([field, check]) => {
    return { field, wireName: snakeCase(field), check }
  })
  const known = new Set(fields.map(({ wireName }) => wireName))

  function encode(payload: Payload): Uint8Array {
    const map: Record<string, unknown> = {}
    for (const { field, wireName, check } of fields) {
      const value = (payload as Record<string, unknown>)[field]
      if (value === undefined && check.isOptional) continue
      if (!fits(check, value)) throw payloadError(name, `${field} must be ${check.expects}`)
      map[wireName] = value
    }
    const fault = relate?.(payload)
    if (fault !== undefined) throw payloadError(name, `the fields contradict each other: ${fault}`)
    return namingField(encodeMsgpack, map)
  }

  function decode(bytes: Uint8Array): Result<Payload, string> {
    const decoded = decodeMsgpack(bytes)
    if (!decoded.ok) return decoded
    if (!isPlainObject(decoded.value)) return err('payload_not_a_map')
    const map = decoded.value
    for (const key of Object.keys(map)) if (!known.has(key)) return err('unknown_field')
    const payload: Record<string, unknown> = {}
    for (const { field, wireName, check } of fields) {
      if (!Object.hasOwn(map, wireName)) {
        if (check.isOptional) continue
        return err(`${wireName}_missing`)
      }
      const value = map[wireName]
      if (!fits(check, value)) return err(`${wireName}_invalid`)
      payload[field] = value
    }
    const fault = relate?.(payload as Payload)
    return fault === undefined ? ok(payload as Payload) : err(fault)
  }

  return {
    name,
    ...(id === undefined ? {} : { id }),
    ...(capabilities === undefined ? {} : { capabilities }),
    ...(resource === undefined ? {} : { resource }),
    encode,
    decode,
  }
}

function snakeCase(field: string): string {
  return field.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
}

/** A program may have written the check. */
function fits(check: Check<unknown>, value: unknown): boolean {
  return checkedVerdict('accepts', check.accepts(value), value)
}

function payloadError(name: string, message: string): WireError {
  return new WireError('WIRE_PAYLOAD_INVALID', `a payload of ${name}: ${message}`)
}

/** The checks for the schemas of applications. */
export const checks = {
  bytes,
  count,
  either,
  finite,
  flag,
  fraction,
  listOf,
  mapOf,
  oneOf,
  /** Lets the field be absent. */
  optional: <Value>(check: Check<Value>): Check<Value> => optional(check),
  text,
} as const
