// Each method of an agent is declared once, as data. The checks of the daemon, the rights at the door, the
// types of handlers and clients, docs/reference/sdk-methods.md and the wrappers of the other languages
// are derived from that (scripts/generate-clients.ts). Pure.

import {
  anyObject,
  anything,
  type Check,
  type Checked,
  type Fields,
  optional,
  type RecordOf,
} from '@myelin/base/check'
import type { DoorTerms, FeatureControl, MethodCalls } from './methods.ts'

export interface MethodDeclaration extends DoorTerms {
  /** What the method does, in whole sentences that make sense on their own. */
  readonly describes: string
  readonly params: Fields
  /** Without `result` and `yields`, the result is an empty object. */
  readonly result?: Check<unknown>
  /** Each value of a method that streams. */
  readonly yields?: Check<unknown>
  /** Set if only `attachAgent` calls it. It then has no wrappers and is not in the reference. */
  readonly isInternal?: true
  /** Set if the method only calls one of the feature. Its handler and its attached member are derived then. */
  readonly member?: Member
}

/** How a method maps to `feature.name(...args, options)`. The other parameters are the options. */
export interface Member {
  readonly name: string
  readonly args?: readonly string[]
  /** The field of the result that holds what the member returns. Without it, that is the whole result. */
  readonly returns?: string
}

/** Methods by name. */
export type MethodDeclarations = Readonly<Record<string, MethodDeclaration>>

/** The types of the parameters and the result of each method. */
export type MethodsOf<Declared extends MethodDeclarations> = {
  [Name in keyof Declared]: {
    params: RecordOf<Declared[Name]['params']>
    result: Declared[Name] extends { readonly yields: infer Item }
      ? AsyncIterable<Checked<Item>>
      : Declared[Name] extends { readonly result: infer Result }
        ? Checked<Result>
        : Record<never, never>
  }
}

/** Stands for an object whose fields only TypeScript knows. Other languages get it as a map. */
export function objectOf<Value>(): Check<Value> {
  return anyObject as Check<Value>
}

/** Marks parameters that their feature checks itself, so that every language gets its errors. */
export function deferred<Of extends Fields>(fields: Of): Of {
  return mapValues(fields, (check) => ({ ...check, isDeferred: true })) as Of
}

/** Marks a parameter that only the attached client uses, so that the reference and the wrappers leave it out. */
export function internal<Of extends Check<unknown>>(check: Of): Of {
  return { ...check, isInternal: true }
}

/** What the `control` of a feature returns. */
export function controlOf<Declared extends MethodDeclarations, Call>(
  methods: Declared,
  calls: MethodCalls<MethodsOf<Declared>, Call>,
): FeatureControl<MethodsOf<Declared>, Call> & { readonly methods: Declared } {
  const schemas = mapValues(methods, ({ params }) =>
    mapValues(params, (check) => ('isDeferred' in check ? optional(anything) : check)),
  )
  return { methods, schemas: schemas as never, calls }
}

function mapValues<Value>(
  object: Readonly<Record<string, Value>>,
  map: (value: Value) => unknown,
): object {
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [name, map(value)]))
}
