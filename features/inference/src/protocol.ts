// The requests and answers of docs/reference/encrypted-inference.md. Pure.

import {
  concatBytes,
  err,
  hexEncode,
  ok,
  parseBoundedJson,
  type Result,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { hasRules, inputCount, isBudget, outputCount, readSchema } from '@myelin/learning/scoring'
import type { TableModel } from '@myelin/learning/tables'
import { type Layout, periodOf } from './ckks/layout.ts'
import { descriptionBytesMax, outputsMax, requestBytesMax, rowNormMax, widthMax } from './limits.ts'

/** Its payloads are bytes. Agents demand the capability `forward-propagation` for it. */
export const inferenceType = 'encrypted-inference'

export const clientIdBytes = 16
const modelIdBytes = 32
const headBytes = 2 + modelIdBytes + clientIdBytes
/** A client that does not know the rules of a schema would prepare its rows wrongly, so it must refuse them. */
const versionOf = (schema: TableModel['schema']): number => (hasRules(schema) ? 2 : 1)

/** The first byte of a request is the place of its kind, and that of an answer the place of its status. */
const kinds = ['describe', 'key', 'query', 'forget'] as const
const statuses = ['ok', 'forgotten', 'busy', 'other model', 'malformed'] as const

export type Status = (typeof statuses)[number]

/** A request about the keys of one client. */
export interface ClientRequest {
  readonly kind: 'key' | 'query' | 'forget'
  /** For a key, its place. */
  readonly part: number
  /** Both in hexadecimal. The client chooses its id at random. */
  readonly model: string
  readonly client: string
  readonly body: Uint8Array
}

export type Request = { readonly kind: 'describe' } | ClientRequest

/** What a server tells every caller about its model. */
export interface Description extends Pick<TableModel, 'privacy' | 'schema'> {
  /** The SHA-256 of the model's file, in hexadecimal. */
  readonly model: string
  readonly layout: Layout
  /** The greatest Euclidean norm that the preprocessed inputs of a row may have. */
  readonly normMax: number
}

export function encodeRequest(request: Request): Uint8Array {
  if (request.kind === 'describe') return Uint8Array.of(0)
  const { kind, part, model, client, body } = request
  return concatBytes(
    Uint8Array.of(kinds.indexOf(kind), part),
    Buffer.from(model + client, 'hex'),
    body,
  )
}

export function decodeRequest(bytes: Uint8Array): Request | undefined {
  const kind = kinds[bytes[0] ?? -1]
  if (kind === 'describe') return bytes.length === 1 ? { kind } : undefined
  if (kind === undefined || bytes.length < headBytes || bytes.length > requestBytesMax)
    return undefined
  return {
    kind,
    part: bytes[1]!,
    body: bytes.subarray(headBytes),
    model: hexEncode(bytes.subarray(2, 2 + modelIdBytes)),
    client: hexEncode(bytes.subarray(2 + modelIdBytes, headBytes)),
  }
}

export function encodeAnswer(status: Status, body: Uint8Array = new Uint8Array(0)): Uint8Array {
  return concatBytes(Uint8Array.of(statuses.indexOf(status)), body)
}

export function decodeAnswer(bytes: Uint8Array): { status: Status | undefined; body: Uint8Array } {
  return { status: statuses[bytes[0] ?? -1], body: bytes.subarray(1) }
}

export function encodeDescription({
  model,
  layout,
  normMax,
  schema,
  privacy,
}: Description): Uint8Array {
  const { parameters, width } = layout
  const version = versionOf(schema)
  return utf8Encode(JSON.stringify({ version, model, parameters, width, normMax, schema, privacy }))
}

/** The fault is a sentence that begins with "it" or "its". */
export function decodeDescription(bytes: Uint8Array): Result<Description, string> {
  if (bytes.length > descriptionBytesMax) return err('it is too long')
  const json = parseBoundedJson(utf8Decode(bytes) ?? '')
  if (!json.ok) return err('it is not JSON')
  const fields: Readonly<Record<string, unknown>> = Object(json.value)
  const schema = readSchema(fields.schema)
  const versions: readonly unknown[] = schema.ok ? [versionOf(schema.value)] : [1, 2]
  if (!versions.includes(fields.version))
    return err('it has another version; update Myelin on both sides')
  if (!schema.ok) return schema
  const { model, parameters, width, normMax, privacy } = fields
  if (typeof model !== 'string' || !/^[0-9a-f]{64}$/.test(model)) return err('its id is malformed')
  if (parameters !== 'linear' && parameters !== 'square') return err('its parameters are unknown')
  const [inputs, outputs] = [inputCount(schema.value), outputCount(schema.value)]
  const fits =
    typeof width === 'number' && width >= Math.max(2, inputs, outputs) && width <= widthMax
  if (!fits || width !== periodOf(width) || inputs < 1 || outputs < 1 || outputs > outputsMax)
    return err('its sizes are impossible')
  if (typeof normMax !== 'number' || !(normMax > 0 && normMax <= rowNormMax))
    return err('its range is impossible')
  return ok({
    model,
    normMax,
    schema: schema.value,
    layout: { parameters, width, inputs, outputs },
    ...(isBudget(privacy) && { privacy: { epsilon: privacy.epsilon, delta: privacy.delta } }),
  })
}
