// Checks of what clients send. The decoders of the SDK accept nearly everything, so these refuse
// what a schema would. They throw errors of A2A, which both bindings know how to write. Pure.

import {
  type AgentCard,
  type Message,
  type MessageFns,
  Role,
  SendMessageRequest,
  type Task,
} from '@a2a-js/sdk'
import {
  ContentTypeNotSupportedError,
  ExtensionSupportRequiredError,
  RequestMalformedError,
} from '@a2a-js/sdk/errors'
import { jsonDepthMax, parseBoundedJson, utf8Decode } from '@myelin/base'
import { inexactNumber } from './exact-numbers.ts'
import { idCharactersMax, partsMax } from './limits.ts'

const roles: readonly Role[] = [Role.ROLE_USER, Role.ROLE_AGENT]

/** Throws `SyntaxError` for bytes that are not JSON, and an error of A2A for JSON that is too deep or would change. */
export function readJson(bytes: Uint8Array): unknown {
  const text = utf8Decode(bytes) ?? ''
  const parsed = parseBoundedJson(text)
  if (parsed.ok) {
    const inexact = inexactNumber(text, 'parts')
    if (inexact === undefined) return parsed.value
    throw new RequestMalformedError(`${inexact}; send it as a string`)
  }
  if (parsed.fault === 'json_malformed') throw new SyntaxError('the body is not JSON')
  throw new RequestMalformedError(`JSON can be nested at most ${jsonDepthMax} deep`)
}

/** Decodes an object with a decoder of the SDK. */
export function readAs<Value>(type: MessageFns<Value>, given: unknown): Value {
  if (typeof given !== 'object' || given === null || Array.isArray(given))
    throw new RequestMalformedError('the parameters must be an object')
  try {
    return type.fromJSON(given)
  } catch (cause) {
    const message = 'a parameter has a wrong type; see the definition of this operation'
    throw new RequestMalformedError({ message, cause })
  }
}

/** Decodes a message, whose fields must have the types of the schema. */
export function readMessage(given: unknown): SendMessageRequest {
  const request = readAs(SendMessageRequest, given)
  const { message: written } = given as { message?: Record<string, unknown> }
  for (const name of ['messageId', 'contextId', 'taskId'])
    requireText(written?.[name], `message.${name}`)
  const parts = written?.parts
  if (!Array.isArray(parts)) throw new RequestMalformedError('message.parts must be a list')
  for (const [index, part] of parts.entries()) checkPart(part, `message.parts[${index}]`)
  return request
}

function requireText(value: unknown, name: string): void {
  if (value === undefined || value === null) return
  if (typeof value !== 'string') throw new RequestMalformedError(`${name} must be a string`)
  if (value.length > idCharactersMax)
    throw new RequestMalformedError(`${name} must have at most ${idCharactersMax} characters`)
}

function checkPart(part: unknown, name: string): void {
  const { text, raw, url, data } = (part ?? {}) as Record<string, unknown>
  const given = [text, raw, url, data].filter((value) => value !== undefined)
  if (given.length !== 1)
    throw new RequestMalformedError(`${name} must have one of text, raw, url and data`)
  for (const value of [text, raw, url])
    if (value !== undefined && typeof value !== 'string')
      throw new RequestMalformedError(`${name}: text, raw and url must be strings`)
  // The decoder of the SDK would drop these, or parts of them.
  if (data === null) throw new RequestMalformedError(`${name}.data must not be null`)
  if (typeof raw === 'string' && !isBase64(raw))
    throw new RequestMalformedError(`${name}.raw must be base64`)
  if (typeof text === 'string' && !text.isWellFormed())
    throw new RequestMalformedError(`${name}.text has half of a surrogate pair`)
}

/** Both alphabets count, with or without padding and line breaks. */
function isBase64(written: string): boolean {
  const digits = written.replace(/[\r\n]/g, '').replace(/={1,2}$/, '')
  return !/[^\w+/-]/.test(digits) && digits.length % 4 !== 1
}

/** Returns the message of a request if the agent of this card can take it. */
export function requireMessage(
  { message }: SendMessageRequest,
  card: AgentCard,
  extensions: readonly string[],
): Message {
  if (message === undefined) throw new RequestMalformedError('message is missing')
  if (message.messageId.trim() === '')
    throw new RequestMalformedError('message.messageId is missing')
  if (!roles.includes(message.role))
    throw new RequestMalformedError('message.role must be ROLE_USER or ROLE_AGENT')
  if (message.parts.length === 0 || message.parts.length > partsMax)
    throw new RequestMalformedError(`message.parts must have 1 to ${partsMax} parts`)
  const missing = card.capabilities?.extensions.find(
    ({ uri, required }) => required && !extensions.includes(uri),
  )
  if (missing !== undefined)
    throw new ExtensionSupportRequiredError(
      `this agent needs the extension ${missing.uri}; name it in the header A2A-Extensions`,
    )
  for (const { mediaType } of message.parts) requireMode(mediaType, card.defaultInputModes)
  return message
}

function requireMode(mediaType: string, modes: readonly string[]): void {
  const type = mediaType.split(';', 1)[0]?.trim().toLowerCase() ?? ''
  if (type === '' || modes.some((mode) => mode === type || covers(mode, type))) return
  const message = `the media type ${JSON.stringify(type.slice(0, 80))} is not supported; use one of ${modes.join(', ')}`
  throw new ContentTypeNotSupportedError(message)
}

const covers = (mode: string, type: string) =>
  mode === '*/*' || (mode.endsWith('/*') && type.startsWith(mode.slice(0, -1)))

/** Shortens the history as a client asked (§3.2.4). */
export function withHistory(task: Task, length: number | undefined): Task {
  if (length === undefined) return task
  if (!Number.isSafeInteger(length) || length < 0)
    throw new RequestMalformedError('historyLength must be a whole number from 0')
  return { ...task, history: length === 0 ? [] : task.history.slice(-length) }
}
