// Payloads on the command line and in output: text or bytes for types that carry bytes, and JSON
// for types with fields, in which bytes are written in base64. The codec of the type checks each
// payload.

import {
  decodeTextFile,
  emptyBytes,
  isError,
  parseBoundedJson,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { type BuiltInName, builtInTypes, type MessageType } from '@myelin/wire'
import { textOrInput } from './arguments.ts'
import { CliError, usageError } from './errors.ts'
import { parseJsonInput, parseShownJson } from './exact-json.ts'

interface PayloadForm {
  /** Fields that hold bytes, or lists of bytes; `all` if the payload itself is bytes. */
  readonly bytes: 'all' | readonly string[]
  /** Fields that hold 32-bit floats, written as lists of numbers. */
  readonly floats?: readonly string[]
  /** An example for help and errors. */
  readonly example: string
}

const eightBytes = 'AAECAwQFBgc='

/** The table is total, so a new built-in type does not compile until it is considered. */
const forms: Readonly<Record<BuiltInName, PayloadForm>> = {
  data: { bytes: 'all', example: 'hello' },
  echo: { bytes: 'all', example: 'hello' },
  ping: { bytes: ['nonce'], example: `{"nonce":"${eightBytes}"}` },
  pong: { bytes: ['nonce'], example: `{"nonce":"${eightBytes}"}` },
  heartbeat: { bytes: [], example: '{"sequence":1,"sentMs":1700000000000}' },
  'task-assignment': {
    bytes: ['body'],
    example: '{"taskId":"t1","kind":"train","round":1,"parameters":{},"body":""}',
  },
  'status-update': { bytes: [], example: '{"state":"ready"}' },
  'neural-update': {
    bytes: ['data'],
    example:
      '{"model":"m","round":1,"kind":"delta","examples":10,"shapes":[[1]],"data":"AAAAAA=="}',
  },
  'forward-data': {
    bytes: [],
    floats: ['values'],
    example: '{"layer":0,"values":[0.5,-1]}',
  },
  'backward-data': {
    bytes: [],
    floats: ['gradients'],
    example: '{"layer":0,"gradients":[0.5,-1]}',
  },
  'hebbian-data': {
    bytes: [],
    floats: ['correlations'],
    example: '{"layer":0,"learningRate":0.125,"correlations":[0.5]}',
  },
  'weight-sync': {
    bytes: [],
    floats: ['weights', 'biases'],
    example: '{"layer":0,"weights":[0.5,-1],"biases":[0]}',
  },
  coordination: { bytes: ['body'], example: '{"action":"pause","body":""}' },
  discovery: { bytes: ['records'], example: '{"action":"query","records":[]}' },
}

export const builtInNames = Object.keys(forms) as readonly BuiltInName[]

/** The types whose payload the command can read and write. */
export const readableNames: readonly string[] = [...builtInNames, 'json']

/** Help paragraphs for commands that take a payload. */
export const payloadDetails = [
  `Types: ${readableNames.join(', ')}.`,
  `The payload of data and echo is the text itself, or the bytes of the standard input for "-". The other types take JSON, with bytes in base64, such as '{"state":"ready"}' for status-update.`,
]

/**
 * Types of your own, which only the agents that use them know. They can have any name, and their
 * payload is bytes.
 */
export const customOption = {
  custom: {
    kind: 'flag',
    describes: 'Send a message type of your own, whose payload is bytes.',
  },
} as const

/** Encodes the operand of a command for the daemon. `-` is the standard input. */
export async function readPayload(
  type: string,
  operand: string | undefined,
  { isCustom, messageBytesMax }: { readonly isCustom: boolean; readonly messageBytesMax: number },
): Promise<Uint8Array> {
  // JSON with bytes in base64 is longer than the message that it describes.
  const written =
    operand === undefined ? undefined : await textOrInput(operand, 2 * messageBytesMax)
  const payload = encodePayload(type, written, { isCustom })
  if (payload.length > messageBytesMax) {
    const problem = `the payload has ${payload.length} bytes, but a message can have at most ${messageBytesMax}`
    throw new CliError('CLI_INPUT', `${problem}; send it in parts, or as a stream from a program`)
  }
  return payload
}

/** Returns the encoded payload. Throws `CLI_USAGE` with a correct example. */
export function encodePayload(
  type: string,
  written: Uint8Array | undefined,
  { isCustom }: { readonly isCustom: boolean },
): Uint8Array {
  const form = formOf(type)
  if (type === 'json' && !isCustom) return jsonText(written)
  if (form === undefined) {
    if (isCustom) return written ?? new Uint8Array(0)
    const message = `unknown message type ${JSON.stringify(type.slice(0, 80))}; use --custom for a type of your own`
    throw usageError(message, { name: type, known: readableNames })
  }
  if (form.bytes === 'all') return written ?? new Uint8Array(0)
  if (written === undefined && type === 'ping') return pingPayload()
  const example = `such as '${form.example}'`
  if (written === undefined) throw usageError(`PAYLOAD is missing; ${type} takes JSON ${example}`)
  const value = parse(written)
  if (value === undefined)
    throw usageError(`the payload of ${type} is not a JSON object; write JSON ${example}`)
  const codec = builtInTypes[type as BuiltInName] as MessageType
  try {
    return codec.encode(readFloats(readBytes(value, form.bytes), form.floats))
  } catch (error) {
    if (!isError(error)) throw error
    throw usageError(`${error.message}; write JSON ${example}`)
  }
}

/** Accepts any JSON value, as it was written. */
function jsonText(written: Uint8Array | undefined): Uint8Array {
  try {
    const text = decodeTextFile(written ?? emptyBytes) ?? ''
    JSON.parse(text)
    return utf8Encode(text)
  } catch {
    throw usageError(`the payload of json is not valid JSON; write JSON such as '{"item":"tea"}'`)
  }
}

export interface ShownPayload {
  readonly payload: unknown
  readonly encoding: 'text' | 'base64' | 'json'
}

/** Shows a payload: as text if it is text, otherwise in base64, and as JSON for types with fields. */
export function showPayload(type: string, payload: Uint8Array): ShownPayload {
  const text = type === 'json' ? utf8Decode(payload) : undefined
  if (text !== undefined && parseBoundedJson(text).ok)
    return { payload: parseShownJson(text), encoding: 'json' }
  const form = formOf(type)
  if (form !== undefined && form.bytes !== 'all') {
    const decoded = (builtInTypes[type as BuiltInName] as MessageType).decode(payload)
    if (decoded.ok) return showValue(decoded.value)
  }
  return showValue(payload)
}

/** The same for a payload that its codec has decoded. */
export function showValue(value: unknown): ShownPayload {
  if (!(value instanceof Uint8Array)) return { payload: writeBytes(value), encoding: 'json' }
  const text = utf8Decode(value)
  // biome-ignore lint/suspicious/noControlCharactersInRegex: what has these is no text for people.
  if (text !== undefined && !/[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f]/.test(text))
    return { payload: text, encoding: 'text' }
  return { payload: base64(value), encoding: 'base64' }
}

/** Formats a payload as one line for people. */
export function payloadLine({ payload, encoding }: ShownPayload): string {
  if (encoding === 'json') return JSON.stringify(payload)
  return encoding === 'text' ? String(payload) : `base64:${String(payload)}`
}

function formOf(type: string): PayloadForm | undefined {
  return Object.hasOwn(forms, type) ? forms[type as BuiltInName] : undefined
}

/** Any eight bytes, which the peer returns in its answer. */
function pingPayload(): Uint8Array {
  const nonce = new Uint8Array(8)
  new DataView(nonce.buffer).setFloat64(0, performance.timeOrigin + performance.now())
  return builtInTypes.ping.encode({ nonce })
}

function parse(written: Uint8Array): Record<string, unknown> | undefined {
  const value = parseJsonInput(decodeTextFile(written) ?? '')
  const isObject = typeof value === 'object' && value !== null && !Array.isArray(value)
  return isObject ? (value as Record<string, unknown>) : undefined
}

function readFloats(
  value: Record<string, unknown>,
  names: readonly string[] = [],
): Record<string, unknown> {
  const out = { ...value }
  for (const name of names) {
    const written = out[name]
    if (!Array.isArray(written) || !written.every((item) => typeof item === 'number')) {
      throw new CliError('CLI_USAGE', `"${name}" must be a list of numbers`)
    }
    out[name] = new Float32Array(written)
  }
  return out
}

function readBytes(
  value: Record<string, unknown>,
  names: readonly string[],
): Record<string, unknown> {
  const out: Record<string, unknown> = { ...value }
  for (const name of names) {
    const written = out[name]
    if (Array.isArray(written)) out[name] = written.map((item) => fromBase64(name, item))
    else if (written !== undefined) out[name] = fromBase64(name, written)
  }
  return out
}

function fromBase64(name: string, written: unknown): Uint8Array {
  const isBase64 = typeof written === 'string' && /^[A-Za-z0-9+/_-]*={0,2}$/.test(written)
  if (!isBase64) throw new CliError('CLI_USAGE', `"${name}" must be bytes in base64`)
  return new Uint8Array(Buffer.from(written, 'base64'))
}

function writeBytes(value: unknown): unknown {
  if (value instanceof Uint8Array) return base64(value)
  if (value instanceof Float32Array) return Array.from(value)
  if (Array.isArray(value)) return value.map(writeBytes)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, writeBytes(item)]))
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64')
}
