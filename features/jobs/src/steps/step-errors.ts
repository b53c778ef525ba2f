// What the journal keeps of the error of a step, so that every run of the handler sees the same. Pure.

import { isError, redactUrls } from '@myelin/base'
import { reasonOf } from '../handler-errors.ts'
import { causeFieldLengthMax, causeFieldsMax, causesMax } from '../limits.ts'

type Plain = string | number | boolean

/** The same in every language. */
export interface StoredCause {
  readonly name: string
  /** Its class and those above it. Earlier versions have not stored them. */
  readonly classNames?: readonly string[]
  readonly message: string
  readonly fields: Readonly<Record<string, Plain>>
  readonly cause?: StoredCause
}

/** The texts of such fields may hold a request or its keys. */
const privateName = /key|token|secret|passw|auth|cookie|credential|header|body|request$|ur[il]$/i
const ownNames = new Set(['name', 'message', 'stack', 'cause', '__proto__'])
const classNamesMax = 16
const classes = [TypeError, RangeError, SyntaxError, ReferenceError, URIError, EvalError]

/** Takes an error, or what a program at the door has made of one. `depth` is the number of its causes to keep. */
export function describeCause(thrown: unknown, depth: number = causesMax): StoredCause {
  const message = redactUrls(reasonOf(thrown))
  try {
    const error: Record<string, unknown> = typeof thrown === 'object' ? Object(thrown) : {}
    const { name, code, status = Object(error.response).status, cause } = error
    const fields = Object.entries({ code, status, ...error })
      .filter(([key, value]) => isKept(key, value))
      .slice(0, causeFieldsMax)
      .map(([key, value]) => [key, typeof value === 'string' ? redactUrls(value) : value])
    return {
      name: isShort(name) ? name : 'Error',
      classNames: namesAmong(
        Array.isArray(error.classNames) ? error.classNames : classNamesOf(error),
      ),
      message,
      fields: Object.fromEntries(fields),
      ...(depth > 0 && cause != null && { cause: describeCause(cause, depth - 1) }),
    }
  } catch {
    // A getter of the error has thrown.
    return { name: 'Error', message, fields: {} }
  }
}

/** Undefined for a failure that an earlier version has stored. */
export function causeFrom(stored: unknown, depth = 0): Error | undefined {
  if (typeof stored !== 'object' || stored === null || depth > causesMax) return undefined
  const { name = 'Error', classNames, message = '', fields, cause } = stored as Partial<StoredCause>
  const inner = causeFrom(cause, depth + 1)
  const kind = classes.find((one) => one.name === name) ?? Error
  const error = new kind(`${message}`, inner && { cause: inner })
  if (error.name !== name) error.name = `${name}`
  // Its own frames would be those of this module.
  error.stack = ''
  // Not enumerable, so that the copy has the same JSON as in earlier versions.
  const value = namesAmong(classNames ?? [name])
  Object.defineProperty(error, 'classNames', { value, writable: true, configurable: true })
  const kept = Object.entries(fields ?? {}).filter(([key, value]) => isKept(key, value))
  return Object.assign(error, Object.fromEntries(kept))
}

/** Gives the copy the stacks of what was thrown in this process, for the report of the attempt. */
export function lendStacks(copy: unknown, thrown: unknown): void {
  if (!(isError(copy) && isError(thrown))) return
  copy.stack = thrown.stack ?? ''
  lendStacks(copy.cause, thrown.cause)
}

function classNamesOf(error: object): readonly unknown[] {
  const above = Object.getPrototypeOf(error)
  if (above === null || above === Object.prototype) return []
  return [above.constructor?.name, ...classNamesOf(above)]
}

function namesAmong(names: unknown): readonly string[] {
  return Array.isArray(names) ? names.filter(isShort).slice(0, classNamesMax) : []
}

function isKept(key: string, value: unknown): boolean {
  if (ownNames.has(key) || !isShort(key)) return false
  if (typeof value === 'string') return isShort(value) && !privateName.test(key)
  return typeof value === 'boolean' || Number.isFinite(value)
}

function isShort(text: unknown): text is string {
  return typeof text === 'string' && text.length <= causeFieldLengthMax && text.isWellFormed()
}
