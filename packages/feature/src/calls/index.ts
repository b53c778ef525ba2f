/**
 * What the agent needs to carry the control methods of features: the forms of their values, and
 * the methods that stream. Features do not import it.
 *
 * ```ts
 * // Fragment: the package `myelin` does not export this entry.
 * import { readJson, toJsonForm } from '@myelin/feature/calls'
 *
 * console.log(readJson(JSON.stringify(toJsonForm({ id: 2n ** 60n }))))
 * ```
 */

export type { ItemOf } from '@myelin/command'
export { type CallForm, jsonCall, packedCall, plainValues } from './call-form.ts'
export { begin, isFlow, refuseFlow } from './flow.ts'
export { readJson, toJsonForm } from './json-form.ts'
export { pack, unpack } from './packed-form.ts'
