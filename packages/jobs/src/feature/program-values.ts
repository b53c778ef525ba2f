// Values of programs in other languages, which tell 1 from 1.0. Their MessagePack is stored as it is.

import { concatBytes } from '@myelin/base'
import type { CallValues } from '@myelin/feature'
import { decodeWholeMsgpack, hasBigintFloats, withPlainIntegers } from '@myelin/wire'
import { jobError } from '../errors.ts'
import { decodeValue, EncodedValue, encodeValue, plainMark, type ValueKind } from '../values.ts'

/** Takes well-formed MessagePack. Throws `JOB_INPUT` for a value that cannot be stored. */
export function fromProgram(
  kind: ValueKind,
  packed: Uint8Array | undefined,
): EncodedValue | undefined {
  if (packed === undefined) return undefined
  const isNested = packed.length > 1 && isContainer(packed[0] as number)
  if (isNested && !decodeWholeMsgpack(packed).ok)
    throw jobError('JOB_INPUT', `the ${kind} cannot be stored: it has more than 32 levels`)
  const value = new EncodedValue(
    hasBigintFloats(packed)
      ? concatBytes(Uint8Array.of(plainMark), packed)
      : withPlainIntegers(packed),
  )
  encodeValue(kind, value)
  return value
}

/** What stands for stored bytes in a result. Throws `JOB_PROTOCOL` for bytes that are no value. */
export function toProgram(values: CallValues, kind: ValueKind, bytes: Uint8Array): unknown {
  if (decodeValue(kind, bytes) === undefined) return null
  return values.unpacked(bytes[0] === plainMark ? bytes.subarray(1) : withPlainIntegers(bytes))
}

function isContainer(head: number): boolean {
  return (head >= 0x80 && head < 0xa0) || (head >= 0xdc && head <= 0xdf)
}
