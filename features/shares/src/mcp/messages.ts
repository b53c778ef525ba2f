// Messages of MCP: JSON-RPC 2.0, one on each line (https://modelcontextprotocol.io/specification). Unknown
// fields stay, and numbers keep their digits. Pure.

import { isAscii } from 'node:buffer'
import { isJsonTooDeep, jsonDepthMax, type Ok, ok } from '@myelin/base'
import { idLengthMax } from '../limits.ts'

export type Fields = Record<string, unknown>

export interface Message extends Fields {
  id?: unknown
  method?: string
  params?: Fields
  result?: unknown
  error?: unknown
}

export const errorCodes = {
  parse: -32700,
  request: -32600,
  method: -32601,
  params: -32602,
  // Clients take -32000 for the end of their own connection, which goes on.
  carrier: -32603,
} as const

export const metaKeys = {
  version: 'io.modelcontextprotocol/protocolVersion',
  client: 'io.modelcontextprotocol/clientInfo',
  capabilities: 'io.modelcontextprotocol/clientCapabilities',
  task: 'io.modelcontextprotocol/related-task',
  subscription: 'io.modelcontextprotocol/subscriptionId',
} as const

export const cancelled = 'notifications/cancelled'
export const listen = 'subscriptions/listen'
/** The last message of the sharing side, with `reason`. No client sees it. */
export const closedMethod = 'myelin/closed'

const { rawJSON, isRawJSON } = JSON as JSON & {
  rawJSON(text: string): unknown
  isRawJSON(value: unknown): value is { readonly rawJSON: string }
}

/** What cannot be passed on. No call may wait for it for ever. */
export interface Faulty {
  readonly ok: false
  /** An error with the id of the line. It stands for an answer, and is the answer to a request. */
  readonly fault: Message
  readonly isAnswer: boolean
  readonly isRequest: boolean
}

export type Parsed = Ok<Message> | Faulty

export function parseMessage(line: Buffer): Parsed {
  const text = line.toString(isAscii(line) ? 'latin1' : 'utf8')
  let value: unknown
  try {
    if (isJsonTooDeep(text)) {
      return invalid(JSON.parse(text), `a message can be nested at most ${jsonDepthMax} deep`)
    }
    value = JSON.parse(text, keepDigits)
  } catch {
    return invalid(null, 'a line must hold one JSON message', errorCodes.parse)
  }
  if (!isFields(value)) return invalid(null, 'a message must be an object; MCP has no batches')
  const fault = faultOf(value)
  return fault === undefined ? ok(value) : invalid(value, fault)
}

export function invalid(value: unknown, why: string, code: number = errorCodes.request): Faulty {
  const { jsonrpc, id, method } = fieldsAt(value)
  const hasId = jsonrpc !== undefined && id !== undefined
  const [isAnswer, isRequest] = [hasId && method === undefined, hasId && method !== undefined]
  return { ok: false, fault: failure(id, code, why), isAnswer, isRequest }
}

/** For the log, about a message of the server. */
export function droppedNote({ fault }: Faulty): string {
  return `a message of the tool server was dropped: ${fieldsAt(fault.error).message}`
}

export function keepDigits(_key: string, value: unknown, context?: { source: string }): unknown {
  return typeof value === 'number' && context && `${value}` !== context.source
    ? rawJSON(context.source)
    : value
}

function faultOf({ jsonrpc, id, method, params, result, error }: Fields): string | undefined {
  if (jsonrpc !== '2.0') return 'jsonrpc must be "2.0"'
  if ([method, result, error].filter((part) => part !== undefined).length !== 1)
    return 'a message must have one of method, result and error'
  if (method === undefined) return undefined
  if (!isShortText(method)) return 'method must be a name'
  if (id !== undefined && keyOf(id) === undefined)
    return `id must be a number, or text of at most ${idLengthMax} characters`
  return isFields(params ?? {}) ? undefined : 'params must be an object'
}

export function encodeMessage(message: Message): string {
  return `${JSON.stringify(message)}\n`
}

/** Equal for ids that a server may take for the same. Undefined for what is no id. */
export function keyOf(id: unknown): string | number | undefined {
  if (isRawJSON(id)) return isShortText(id.rawJSON) ? Number(id.rawJSON) : undefined
  return typeof id === 'number' || isShortText(id) ? id : undefined
}

export type IdKey = ReturnType<typeof keyOf>

export function failure(id: unknown, code: number, message: string): Message {
  return { jsonrpc: '2.0', id: keyOf(id) === undefined ? null : id, error: { code, message } }
}

export function notification(method: string, params?: Fields): Message {
  return { jsonrpc: '2.0', method, ...(params && { params }) }
}

export function isRequest({ id, method }: Message): boolean {
  return id !== undefined && method !== undefined
}

/** The id of the `subscriptions/listen` that this message accepts, if it does. */
export function acknowledgedId({ method, params }: Message): unknown {
  const isAcknowledgement = method === 'notifications/subscriptions/acknowledged'
  return isAcknowledgement ? fieldsAt(params, '_meta')[metaKeys.subscription] : undefined
}

export function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !isRawJSON(value)
}

/** The object at a path, or an empty one. */
export function fieldsAt(value: unknown, ...path: readonly string[]): Fields {
  const found = path.reduce((outer, key) => (isFields(outer) ? outer[key] : undefined), value)
  return isFields(found) ? found : {}
}

export function isShortText(value: unknown): value is string {
  return typeof value === 'string' && value.length <= idLengthMax
}
