// The rule for the values of programs (docs/reference/messages.md#values): `toJSON` is called, undefined fields
// are left out, and whatever else would arrive changed is refused with the path of its field.

import { isBytes, isPlainObject } from '@myelin/base'

const pathStepsMax = 12
const keyLengthMax = 40

/** What differs between the encodings. */
export interface ValueForm {
  /** How many lists and objects may be nested. */
  readonly depthMax: number
  /** What an undefined item of a list becomes. By default it is refused. */
  readonly undefinedItem?: null
  /** Gets all but texts, booleans, null, ordinary numbers, lists and plain objects. Returns what to encode, or throws `UnfitValue`. */
  leaf(value: unknown): unknown
}

/** A value would arrive changed. The message says why, and never quotes the value. */
export class UnfitValue extends Error {
  /** From the whole value down to the field. */
  #path: (readonly [container: object, step: string | number])[] = []

  /** Adds the step before the known ones. The path into a circle ends where that closes. */
  within(container: object, step: string | number): void {
    const again = this.#path.findIndex(([inner]) => inner === container)
    this.#path = [[container, step], ...(again < 0 ? this.#path : this.#path.slice(0, again))]
  }

  /** A text such as ` at steps[2].usage`, or an empty one for the whole value. */
  get at(): string {
    return pathText(this.#path.map(([, step]) => step))
  }
}

/** Returns what to encode, and copies only what changes. Throws `UnfitValue`, and what `toJSON` throws. */
export function plainValue(value: unknown, form: ValueForm): unknown {
  return isPlain(value, form.depthMax) ? value : plain(value, '', 0, form)
}

export function pathText(steps: readonly (string | number)[]): string {
  const shown = steps
    .slice(0, pathStepsMax)
    .map((step) => (typeof step === 'number' ? `[${step}]` : `.${step.slice(0, keyLengthMax)}`))
  return steps.length === 0 ? '' : ` at ${shown.join('').replace(/^\./, '')}`
}

/** Why a list would lose a part of itself, apart from its items. */
export function listFault(list: readonly unknown[]): string | undefined {
  const isList = list.constructor === Array || list.constructor?.name === 'Array'
  if (isList && Object.values(list).length === list.length) return undefined
  return 'a list would lose its holes, its class or its named fields; use Array.from(list)'
}

/** Nearly all values need no change, and this finds that out faster than `plain`. */
function isPlain(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return isKept(value)
  if (levels === 0 || (value as { readonly toJSON?: unknown }).toJSON !== undefined) return false
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length; at += 1)
      if (typeof value[at] !== 'string' && !isPlain(value[at], levels - 1)) return false
    // `listFault` would cost a small message a tenth of its time. A match has the field `index`.
    return value.constructor === Array && !('index' in value)
  }
  if (Object.getPrototypeOf(value) !== Object.prototype) return false
  for (const key in value) {
    const member: unknown = value[key as keyof object]
    if (typeof member !== 'string' && !isPlain(member, levels - 1)) return false
  }
  return true
}

function plain(given: unknown, key: string | number, depth: number, form: ValueForm): unknown {
  if (isKept(given)) return given
  const value = typeof given === 'object' ? converted(given as object, key) : given
  if (typeof value !== 'object') return typeof value === 'string' ? value : form.leaf(value)
  if (value === null) return value
  const isList = Array.isArray(value)
  if (!isList && !isPlainObject(value)) return form.leaf(value)
  if (depth >= form.depthMax)
    throw new UnfitValue(`it has more than ${form.depthMax} levels, or contains itself`)
  const fault = isList ? listFault(value) : undefined
  if (fault !== undefined) throw new UnfitValue(fault)
  return isList ? plainList(value, depth + 1, form) : plainFields(value, depth + 1, form)
}

/** Most fields are such, and every encoding keeps them. */
function isKept(value: unknown): boolean {
  if (typeof value === 'number')
    return value === 0 ? 1 / value > 0 : Math.abs(value) <= Number.MAX_SAFE_INTEGER
  return typeof value === 'string' || typeof value === 'boolean' || value === null
}

/** A `Buffer` has `toJSON` too, but it is bytes. */
function converted(given: object, key: string | number): unknown {
  const { toJSON } = given as { readonly toJSON?: unknown }
  if (typeof toJSON !== 'function' || isBytes(given)) return given
  const value: unknown = toJSON.call(given, String(key))
  if (value === null && Object.prototype.toString.call(given) === '[object Date]')
    throw new UnfitValue('an invalid Date would arrive as null')
  return value
}

function plainList(list: readonly unknown[], depth: number, form: ValueForm): readonly unknown[] {
  let copy: unknown[] | undefined
  let at = 0
  try {
    for (; at < list.length; at += 1) {
      const given = list[at]
      if (isKept(given)) continue
      let item = plain(given, at, depth, form)
      if (item === undefined) item = form.undefinedItem
      if (item === undefined) throw new UnfitValue('undefined would arrive as null; use null')
      if (Object.is(item, given)) continue
      copy ??= list.slice()
      copy[at] = item
    }
  } catch (error) {
    if (error instanceof UnfitValue) error.within(list, at)
    throw error
  }
  return copy ?? list
}

function plainFields(fields: Record<string, unknown>, depth: number, form: ValueForm): object {
  let copy: Record<string, unknown> | undefined
  let key = ''
  try {
    for (const name in fields) {
      const given = fields[name]
      if (isKept(given) || !Object.hasOwn(fields, name)) continue
      key = name
      const item = plain(given, key, depth, form)
      if (item !== undefined && Object.is(item, given)) continue
      copy ??= { ...fields }
      if (item === undefined) delete copy[key]
      else copy[key] = item
    }
  } catch (error) {
    if (error instanceof UnfitValue) error.within(fields, key)
    throw error
  }
  return copy ?? fields
}
