// The headers that repeat parts of a request in Streamable HTTP, from revision 2026-07-28 on. Pure.

import { type Fields, fieldsAt, keyOf, type Message, metaKeys } from './messages.ts'

export type Headers = Record<string, string>

const base64Form = /^=\?base64\?.*\?=$/

/** Undefined for a message of an earlier revision. */
export function requestHeaders({ method, params }: Message): Headers | undefined {
  const version = fieldsAt(params, '_meta')[metaKeys.version]
  if (method === undefined || typeof version !== 'string') return undefined
  const key = method === 'resources/read' ? 'uri' : method.startsWith('tasks/') ? 'taskId' : 'name'
  const name = params?.[key]
  return {
    'mcp-protocol-version': headerValue(version),
    'mcp-method': headerValue(method),
    ...(typeof name === 'string' && { 'mcp-name': headerValue(name) }),
  }
}

/** Those that the tool's schema demands with `x-mcp-header`. */
export function parameterHeaders(schema: unknown, values: Fields): Headers {
  const headers: Headers = {}
  for (const [key, property] of Object.entries(fieldsAt(schema, 'properties'))) {
    const name = fieldsAt(property)['x-mcp-header']
    const value = values[key]
    const plain = typeof value === 'string' || typeof value === 'boolean' ? value : keyOf(value)
    if (typeof name === 'string' && plain !== undefined)
      headers[`mcp-param-${name}`] = headerValue(`${plain}`)
    Object.assign(headers, parameterHeaders(property, fieldsAt(value)))
  }
  return headers
}

function headerValue(text: string): string {
  const isSafe = /^[ -~]+$/.test(text) && text === text.trim() && !base64Form.test(text)
  return isSafe ? text : `=?base64?${Buffer.from(text).toString('base64')}?=`
}
