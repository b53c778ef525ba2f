// The one way to describe and check a value: for options, settings, stored forms, payloads and calls.
// A check tests a value, words its own refusal, and has a `form` from which tools derive types. Pure.

import { utf8Length } from '#platform'
import { isBytes, isPlainObject } from './realm.ts'

/** Checks one value, and describes valid ones for error messages. */
export interface Check<Value> {
  /** Completes the sentence "NAME must be …". */
  readonly expects: string
  readonly isOptional: boolean
  accepts(value: unknown): value is Value
  /** The valid values as data. Without it, tools take them for values of any type. */
  readonly form?: Form
  /** What the value means, in whole sentences, for references and generated code. */
  readonly describes?: string
  /** The value that has the same effect as leaving it out. */
  readonly default?: unknown
}

/** A check can accept fewer values than its form says, and never more. */
export type Form =
  | { readonly kind: 'flag' | 'bytes' | 'object' }
  | { readonly kind: 'text'; readonly words?: readonly string[] }
  | { readonly kind: 'integer' | 'number'; readonly min: number; readonly max: number }
  | { readonly kind: 'list'; readonly item: Check<unknown>; readonly lengthMax: number }
  | {
      readonly kind: 'map'
      readonly key: Check<string>
      readonly item: Check<unknown>
      readonly lengthMax: number
    }
  | { readonly kind: 'record'; readonly fields: Fields; readonly name?: string | undefined }
  | { readonly kind: 'union'; readonly of: readonly Check<unknown>[] }

export type Fields = Readonly<Record<string, Check<unknown>>>

export type Optional<Value> = Check<Value> & { readonly isOptional: true }

/** A check for each field of an object. Fields that may be absent have an optional check. */
export type Schema<Payload> = {
  readonly [Field in keyof Payload]-?: Check<Exclude<Payload[Field], undefined>>
}

/** The type of the values that a check accepts. */
export type Checked<Of> =
  Of extends Check<infer Value> ? (Value extends (infer Item)[] ? readonly Item[] : Value) : never

type IfOptional<Of, Then, Else> = Of extends { readonly isOptional: true } ? Then : Else

/** The type of the objects whose fields pass these checks. */
export type RecordOf<Of> = {
  readonly [Name in keyof Of as IfOptional<Of[Name], never, Name>]: Checked<Of[Name]>
} & {
  readonly [Name in keyof Of as IfOptional<Of[Name], Name, never>]?: Checked<Of[Name]> | undefined
}

/** Makes a check that no other function here can express. */
export function custom<Value>(
  expects: string,
  accepts: (value: unknown) => boolean,
  form?: Form,
): Check<Value> {
  return { expects, isOptional: false, accepts, ...(form && { form }) } as Check<Value>
}

// ── Single values ────────────────────────────────────────────────────────────────────────────────────────

export const anything = /* @__PURE__ */ custom<unknown>('anything', () => true)

/** Accepts any value but `undefined`. */
export const given = /* @__PURE__ */ custom<unknown>('given', (value) => value !== undefined)

export const flag = /* @__PURE__ */ custom<boolean>(
  'a boolean',
  (value) => typeof value === 'boolean',
  { kind: 'flag' },
)

/** Accepts any text, also the empty one. */
export const anyText = /* @__PURE__ */ custom<string>(
  'a text',
  (value) => typeof value === 'string',
  { kind: 'text' },
)

/** Accepts text of 1 to `bytesMax` bytes in UTF-8. */
export function text(bytesMax: number): Check<string> {
  const fits = (value: string) =>
    value.length > 0 && value.isWellFormed() && utf8Length(value) <= bytesMax
  return where(anyText, fits, `text of 1 to ${bytesMax} bytes`)
}

export function matching(pattern: RegExp, expects = `text like ${pattern}`): Check<string> {
  return where(anyText, (value) => pattern.test(value), expects)
}

export function oneOf<Word extends string>(...words: readonly Word[]): Check<Word> {
  const accepts = (value: unknown) => words.includes(value as Word)
  return custom(`one of ${words.join(', ')}`, accepts, { kind: 'text', words })
}

/** Accepts whole numbers from `min` to `max`. */
export function whole(
  min: number,
  max: number,
  expects = `a whole number from ${min} to ${max}`,
): Check<number> {
  const accepts = (value: unknown) =>
    Number.isInteger(value) && (value as number) >= min && (value as number) <= max
  return custom(expects, accepts, { kind: 'integer', min, max })
}

/** Accepts whole numbers from 0 to 2^53-1, such as rounds, counts and milliseconds. */
export const count = /* @__PURE__ */ whole(0, 2 ** 53 - 1, 'a whole number from 0 to 2^53-1')

/** Accepts whole numbers from 1 to 2^53-1. */
export const positiveCount = /* @__PURE__ */ whole(1, 2 ** 53 - 1)

/** Accepts numbers from `min` to `max`, also with a fraction. */
export function between(
  min: number,
  max: number,
  expects = `a number from ${min} to ${max}`,
): Check<number> {
  const accepts = (value: unknown) => typeof value === 'number' && value >= min && value <= max
  return custom(expects, accepts, { kind: 'number', min, max })
}

export const finite = /* @__PURE__ */ between(
  -Number.MAX_VALUE,
  Number.MAX_VALUE,
  'a finite number',
)

/** Accepts numbers from 0 to 1. */
export const fraction = /* @__PURE__ */ between(0, 1)

/** Accepts bytes of any length, or of exactly `length`. */
export function bytes(length?: number): Check<Uint8Array> {
  const accepts = (value: unknown) =>
    isBytes(value) && (length === undefined || value.length === length)
  const expects = length === undefined ? 'a Uint8Array' : `a Uint8Array of ${length} bytes`
  return custom(expects, accepts, { kind: 'bytes' })
}

// ── Values with parts ────────────────────────────────────────────────────────────────────────────────────

/** Accepts a list of at most `lengthMax` valid items. */
export function listOf<Item>(item: Check<Item>, lengthMax = Infinity): Check<Item[]> {
  const accepts = (value: unknown) =>
    Array.isArray(value) && value.length <= lengthMax && value.every(item.accepts)
  const expects = lengthMax === Infinity ? 'a list' : `a list of at most ${lengthMax}`
  return custom(`${expects}: ${item.expects}`, accepts, { kind: 'list', item, lengthMax })
}

/** Accepts a map of at most `lengthMax` entries with short names and valid values. */
export function mapOf<Value>(
  item: Check<Value>,
  lengthMax = Infinity,
  nameBytesMax = Infinity,
): Check<Record<string, Value>> {
  return mapBy(text(nameBytesMax), item, lengthMax)
}

/** Accepts a map of at most `lengthMax` entries with valid keys and values. */
export function mapBy<Value>(
  key: Check<string>,
  item: Check<Value>,
  lengthMax: number,
): Check<Record<string, Value>> {
  const accepts = (map: unknown) => {
    if (!isPlainObject(map)) return false
    const entries = Object.entries(map)
    return (
      entries.length <= lengthMax &&
      entries.every(([name, value]) => key.accepts(name) && item.accepts(value))
    )
  }
  const expects = `at most ${lengthMax} entries: ${item.expects}`
  return custom(expects, accepts, { kind: 'map', key, item, lengthMax })
}

/** Accepts any object that is no list. */
export const anyObject = /* @__PURE__ */ custom<Readonly<Record<string, unknown>>>(
  'an object',
  isRecord,
  { kind: 'object' },
)

/** Accepts an object with these fields and no others. Generated code calls its type `name`. */
export function record<Of extends Fields>(fields: Of, name?: string): Check<RecordOf<Of>> {
  const accepts = (value: unknown) => isRecord(value) && fieldFault(fields, value) === undefined
  return custom('an object', accepts, { kind: 'record', fields, name })
}

/** Accepts an object with these fields, and ignores any others. */
export function openRecord<Of extends Fields>(fields: Of): Check<RecordOf<Of>> {
  const accepts = (value: unknown) => isRecord(value) && invalidField(fields, value) === undefined
  return custom('an object', accepts, { kind: 'record', fields })
}

/** Makes a `record` for a type that exists already. The compiler checks that no field is missing. */
export function recordFor<Value>(fields: Schema<Value>, name?: string): Check<Value> {
  return record(fields as Fields, name) as Check<Value>
}

/** Accepts an object with a `kind`, and with the fields of that kind and no others. */
export function byKind<Value>(kinds: Readonly<Record<string, Fields>>): Check<Value> {
  const of = Object.entries(kinds).map(([kind, fields]) => record({ kind: oneOf(kind), ...fields }))
  const accepts = (value: unknown) => of.some((one) => one.accepts(value))
  return custom('an object with a kind', accepts, { kind: 'union', of })
}

/** Accepts either of two kinds. */
export function either<A, B>(a: Check<A>, b: Check<B>): Check<A | B> {
  const accepts = (value: unknown) => a.accepts(value) || b.accepts(value)
  return custom(`${a.expects} or ${b.expects}`, accepts, { kind: 'union', of: [a, b] })
}

// ── Changing a check ─────────────────────────────────────────────────────────────────────────────────────

/** Lets the field be absent. `byDefault` is the value that has the same effect, if there is one. */
export function optional<Value>(check: Check<Value>, byDefault?: Value): Optional<Value> {
  return { ...check, isOptional: true, ...(byDefault !== undefined && { default: byDefault }) }
}

/** Lets each of the fields be absent. */
export function partial<Of extends Fields>(
  fields: Of,
): { readonly [Name in keyof Of]: Optional<Checked<Of[Name]>> } {
  const all = Object.entries(fields).map(([name, check]) => [name, optional(check)])
  return Object.fromEntries(all)
}

/** Accepts those values of a check for which `holds` is true. */
export function where<Value>(
  check: Check<Value>,
  holds: (value: Value) => boolean,
  expects = check.expects,
): Check<Value> {
  const { accepts } = check
  return { ...check, expects, accepts: (value): value is Value => accepts(value) && holds(value) }
}

/** Gives a check another wording in error messages. */
export function expecting<Of extends Check<unknown>>(expects: string, check: Of): Of {
  return { ...check, expects }
}

/** Says what a value means. */
export function about<Of extends Check<unknown>>(describes: string, check: Of): Of {
  return { ...check, describes }
}

// ── Checking objects ─────────────────────────────────────────────────────────────────────────────────────

/** The first field that is unknown, or else the first that fails its `check`. */
export function fieldFault(
  fields: Fields,
  value: Readonly<Record<string, unknown>>,
): { readonly name: string; readonly check?: Check<unknown> } | undefined {
  for (const name of Object.keys(value)) if (!Object.hasOwn(fields, name)) return { name }
  return invalidField(fields, value)
}

/** The first field that fails its check. Unknown fields are ignored. */
export function invalidField(
  fields: Fields,
  value: Readonly<Record<string, unknown>>,
): { readonly name: string; readonly check: Check<unknown> } | undefined {
  for (const name in fields) {
    const check = fields[name] as Check<unknown>
    const field = value[name]
    if (!(field === undefined && check.isOptional) && !check.accepts(field)) return { name, check }
  }
  return undefined
}

/** Whether a value is an object and no list. */
export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

export { isPlainObject }
