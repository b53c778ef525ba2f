// Values in the control protocol: MessagePack in base64url.

import { base64urlDecode, base64urlEncode, emptyBytes } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import { decodeStored, encodeStored, UnreadableValue } from '../batches/value-codec.ts'

export function encodeControlValue(value: unknown): string {
  return base64urlEncode(value instanceof UnreadableValue ? value.bytes : encodeStored(value))
}

/** Throws `NODE_CONTROL`. */
export function decodeControlValue(value: string): unknown {
  const decoded = decodeStored(base64urlDecode(value) ?? emptyBytes)
  if (!(decoded instanceof UnreadableValue)) return decoded
  throw new NodeError('NODE_CONTROL', 'the value is not MessagePack', { kind: 'usage' })
}
