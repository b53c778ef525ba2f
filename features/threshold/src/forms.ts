// Checks for the JSON that members send.

import { base64urlDecode, emptyBytes, parseBoundedJson } from '@myelin/base'
import { type Check, matching } from '@myelin/base/check'

/** Undefined unless the text is JSON that passes the check. */
export function parsed<Value>(text: string | undefined, check: Check<Value>): Value | undefined {
  const json = parseBoundedJson(text ?? '')
  return json.ok && check.accepts(json.value) ? json.value : undefined
}

export function bytesOf(text: string | undefined): Uint8Array {
  return base64urlDecode(text ?? '') ?? emptyBytes
}

export const base64 = matching(/^[\w-]+$/)
export const hash = matching(/^[0-9a-f]{32,64}$/)
export const agentId = matching(/^12D3KooW[1-9A-HJ-NP-Za-km-z]{44}$/)
export const blockName = matching(/^[1-9]\d{0,14}-[0-9a-f]{64}$/)
export const label = matching(/^[a-z][a-z0-9-]{0,39}-[1-9]\d{0,3}$/)
