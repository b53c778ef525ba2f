// Values of vaults in the output of commands.

import { base64urlDecode, emptyBytes } from '@myelin/base'
import { payloadLine, type ShownPayload, showValue } from '@myelin/command'
import { decodeStored, UnreadableValue } from '../../batches/value-codec.ts'
import { valueText } from '../../value-text.ts'
import { encodeControlValue } from '../control-value.ts'

export interface ShownValue extends ShownPayload {
  /** The exact value in base64url, if JSON cannot hold it. */
  readonly msgpack?: string
}

/** Decodes a value that the agent has returned. */
export function vaultValueOf(encoded: string): unknown {
  return decodeStored(base64urlDecode(encoded) ?? emptyBytes)
}

/** The same as it stands in JSON documents. */
export function showVaultValue(encoded: string): ShownValue {
  return showDecoded(vaultValueOf(encoded))
}

export function showDecoded(value: unknown): ShownValue {
  if (value === undefined || value instanceof Uint8Array || isJson(value)) return showValue(value)
  const { payload } = showValue(value instanceof UnreadableValue ? null : value)
  const withDigits = (_name: string, item: unknown) => (typeof item === 'bigint' ? `${item}` : item)
  const near = JSON.parse(JSON.stringify(payload, withDigits))
  return { payload: near, encoding: 'json', msgpack: encodeControlValue(value) }
}

/** Texts are shown without quotation marks. */
export function vaultValueLine(shown: ShownValue): string {
  if (shown.msgpack !== undefined) return valueText(vaultValueOf(shown.msgpack))
  return typeof shown.payload === 'string' && shown.encoding === 'json'
    ? shown.payload
    : payloadLine(shown)
}

function isJson(value: unknown): boolean {
  if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0)
  if (typeof value !== 'object' || value === null) return typeof value !== 'bigint'
  const isPlain = Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype
  return isPlain && Object.values(value).every(isJson)
}
