// Gives a server the roots of the share's owner, and never those of a caller. Pure.
//
// From revision 2026-07-28 on, a server asks for roots in a result, and the client calls again. The share
// takes that question out, notes it in `requestState`, and adds the answer to the next call.

import { parseBoundedJson } from '@myelin/base'
import { listedMax } from '../limits.ts'
import { hasKeyLike } from './lookalikes.ts'
import { type Fields, fieldsAt, metaKeys } from './messages.ts'

export interface Root {
  readonly uri: string
  readonly name: string
}

const statePrefix = 'myelin-roots:'

export function namesRoots(params: Fields): boolean {
  return Object.values(Object(params.inputResponses)).some((response) =>
    [fieldsAt(response), fieldsAt(response, 'result')].some((one) => hasKeyLike(one, 'roots')),
  )
}

/** Changes the parameters of a caller's request. */
export function putOwnRoots(method: string, params: Fields, roots: readonly Root[]): void {
  const path = method === 'initialize' ? ['capabilities'] : ['_meta', metaKeys.capabilities]
  fieldsAt(params, ...path).roots = roots.length > 0 ? {} : undefined
  const { requestState } = params
  if (typeof requestState !== 'string' || !requestState.startsWith(statePrefix)) return
  const parsed = parseBoundedJson(requestState.slice(statePrefix.length))
  const { keys, state } = fieldsAt(parsed.ok && parsed.value)
  if (!Array.isArray(keys) || keys.length > listedMax) return
  const answers = keys.filter((key) => typeof key === 'string').map((key) => [key, { roots }])
  params.requestState = state
  params.inputResponses = { ...fieldsAt(params.inputResponses), ...Object.fromEntries(answers) }
}

/** Returns the fields that differ in the result for the caller. */
export function withoutRootRequests(result: Fields): Fields {
  if (result.resultType !== 'input_required') return {}
  const { roots = [], others } = Object.groupBy(
    Object.entries(fieldsAt(result.inputRequests)),
    ([, request]) => (fieldsAt(request).method === 'roots/list' ? 'roots' : 'others'),
  )
  if (roots.length === 0) return {}
  const note = { keys: roots.map(([key]) => key), state: result.requestState }
  return {
    inputRequests: others && Object.fromEntries(others),
    requestState: statePrefix + JSON.stringify(note),
  }
}
