// The parameters and results of one call at the door, in the form that its program has chosen.

import { utf8Decode, utf8Encode } from '@myelin/base'
import { isPlainObject } from '@myelin/base/check'
import { namingField } from '@myelin/wire/values'
import { parameterFault } from '../control/faults.ts'
import type { CallValues } from '../control/methods.ts'
import { readJson, toJsonForm } from './json-form.ts'
import { Packed, pack, packResult, requireReadable, unpack, unpackAround } from './packed-form.ts'

type Params = Readonly<Record<string, unknown>>

export interface CallForm {
  readonly params: Params
  readonly values: CallValues
  encode(result: unknown): Uint8Array
}

/** Throws `NODE_CONTROL`. */
export function jsonCall(payload: Uint8Array): CallForm {
  const params = payload.length === 0 ? {} : readJson(utf8Decode(payload) ?? '')
  if (!isPlainObject(params)) throw parameterFault('the parameters must be a JSON object')
  const encode = (result: unknown) => utf8Encode(JSON.stringify(toJsonForm(result, true) ?? null))
  return { params, values: { ...plainValues(params), isJsonOnly: true }, encode }
}

/** `passesOn` is that of the method's `DoorTerms`. Throws `NODE_CONTROL`. */
export function packedCall(payload: Uint8Array, passesOn?: string): CallForm {
  // A method may keep bytes of its parameters, which must not hold on to all that was read with them.
  const written = new Packed(payload.length === 0 ? pack({}) : new Uint8Array(payload))
  const params = unpackAround(written, passesOn)
  if (!isPlainObject(params)) throw parameterFault('the parameters must be a MessagePack map')
  const values: CallValues = {
    packed: (...path) => path.reduce<Packed | undefined>((one, at) => one?.at(at), written)?.bytes,
    unpacked: (bytes) => {
      requireReadable(bytes)
      return new Packed(bytes)
    },
  }
  return { params, values, encode: packResult }
}

/** For callers that do not speak MessagePack. */
export function plainValues(params: object): CallValues {
  return {
    packed: (...path) => {
      const value = path.reduce<unknown>((one, at) => (one as Params | undefined)?.[at], params)
      return value === undefined ? undefined : namingField(pack, value)
    },
    unpacked: unpack,
  }
}
