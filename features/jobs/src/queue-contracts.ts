// A contract in place of the name of a queue. The submitter checks the input and the worker parses it.
// The worker checks the result, and its reader parses it.

import { type Contract, type ContractSide, isContract, parseSide } from '@myelin/base/contracts'
import { outgoingValue } from '@myelin/base/outgoing-value'
import { Refusal } from '@myelin/fabric'
import { jobError } from './errors.ts'
import { decodeValue, encodeValue } from './values.ts'

export type Queue = string | Contract

export function queueParts(given: Queue): { readonly queue: string; readonly contract?: Contract } {
  return isContract(given) ? { queue: given.name, contract: given } : { queue: given }
}

/** In a handler, a value that does not fit ends the job. */
export const refusal = (reason: string): Error => new Refusal(reason)

const inputError = (reason: string): Error => jobError('JOB_INPUT', reason)

/** Resolves with the parsed value, or rejects with what `refuse` makes of the reason. */
export async function parsedBy(
  contract: Contract,
  [side, value]: readonly [ContractSide, unknown],
  refuse: (reason: string) => Error = inputError,
): Promise<unknown> {
  const parsed = await parseSide(contract, side, value, side === 'input' ? side : 'result')
  if (parsed.ok) return parsed.value
  throw refuse(parsed.fault)
}

/** Checks a value as its receiver will get it, where a `Date` is a text. Resolves with its declared fields. */
export async function declaredBy(
  contract: Contract | undefined,
  [side, stored]: readonly [ContractSide, Uint8Array],
  refuse: (reason: string) => Error = inputError,
): Promise<Uint8Array> {
  if (contract?.[side] === undefined) return stored
  const kind = side === 'input' ? side : 'result'
  const checked = await outgoingValue(contract, side, () => decodeValue(kind, stored), kind)
  if (!checked.ok) throw refuse(checked.fault)
  return encodeValue(kind, checked.value)
}
