// An entry as one line of JSON, which "vault export" writes and "vault import" reads
// (docs/reference/state.md#values-in-vaults).

import { isDeepStrictEqual } from 'node:util'
import { base64urlDecode, base64urlEncode, utf8Encode } from '@myelin/base'
import { parseJsonInput } from '@myelin/command'
import { beginDraft } from '../../transaction.ts'
import { decodeControlValue } from '../control-value.ts'
import type { ControlImportedChange, VaultMethods } from '../protocol.ts'
import { showDecoded, showVaultValue } from './vault-value.ts'

const fields = ['key', 'payload', 'encoding', 'msgpack', 'updates', 'order']

/** Undefined if the entry does not exist. */
export function entryLine(
  key: string,
  { value, updates, order }: VaultMethods['vault-export']['result'],
): object | undefined {
  if (value === undefined && updates === undefined) return undefined
  const shown = value !== undefined && showVaultValue(value)
  return {
    key,
    ...shown,
    ...(updates && { updates: updates.map((one) => base64urlEncode(one)) }),
    ...(order && { order }),
  }
}

/** Returns the changes that replace an entry with that of a line. Throws if a vault would refuse one. */
export function changesOfLine(text: string): readonly ControlImportedChange[] {
  const line = parseJsonInput(text) as Record<string, unknown>
  if (typeof line !== 'object' || line === null || Array.isArray(line))
    throw new Error('it is not one JSON object')
  const unknown = Object.keys(line).find((name) => !fields.includes(name))
  if (unknown !== undefined)
    throw new Error(`the field "${unknown.slice(0, 40)}" is none of ${fields.join(', ')}`)
  const { key, updates = [] } = line
  if (typeof key !== 'string') throw new Error('"key" must be a text')
  if (!Array.isArray(updates)) throw new Error('"updates" must be a list')
  const { order = [...updates.keys()] } = line
  const positions = Array.isArray(order) && order.toSorted((a, b) => a - b)
  if (!isDeepStrictEqual(positions, [...updates.keys()]))
    throw new Error('"order" must name each position in "updates" once')
  const { transaction, end } = beginDraft({ read: () => [], requireRight: () => {} })
  if ('payload' in line) transaction.set(key, valueOfLine(line))
  else if (updates.length > 0 && !('msgpack' in line)) transaction.delete(key)
  else throw new Error('"payload" is missing')
  for (const at of order as number[]) transaction.append(key, bytesOf('updates', updates[at]))
  return end().map(({ kind, value }) => {
    return { kind: kind as ControlImportedChange['kind'], key, value: base64urlEncode(value) }
  })
}

function valueOfLine({ payload, encoding = 'json', msgpack }: Record<string, unknown>): unknown {
  if (msgpack !== undefined) {
    const value = decodeControlValue(base64urlEncode(bytesOf('msgpack', msgpack)))
    if (isDeepStrictEqual(showDecoded(value).payload, payload)) return value
    throw new Error('"payload" differs from "msgpack"; if you have edited it, remove "msgpack"')
  }
  if (encoding === 'json') return payload
  if (encoding === 'base64') return bytesOf('payload', payload)
  if (encoding !== 'text') throw new Error('"encoding" must be json, text or base64')
  if (typeof payload === 'string' && payload.isWellFormed()) return utf8Encode(payload)
  throw new Error('"payload" must be a text')
}

function bytesOf(field: string, written: unknown): Uint8Array {
  const bytes =
    typeof written === 'string' &&
    base64urlDecode(
      written
        .replaceAll('+', '-')
        .replaceAll('/', '_')
        .replace(/={1,2}$/, ''),
    )
  if (bytes) return bytes
  throw new Error(`"${field}" must be in base64`)
}
