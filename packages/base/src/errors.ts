// The base class of all errors of Myelin. Each package has one subclass with a closed list of
// codes, and docs/reference/errors.md lists them all. These codes are not sent to peers; the
// protocol has its own small table of numbers.

import { isError } from './realm.ts'

/**
 * Tells what you can do about an error. The library itself never tries again.
 * - `recoverable`: try again later, perhaps elsewhere (after timeouts and lost connections)
 * - `protocol`: the peer or its input broke a rule; do not repeat the same thing
 * - `usage`: correct your arguments, your configuration or the order of your calls
 * - `fatal`: end the process, which cannot go on safely
 */
export type ErrorKind = 'recoverable' | 'protocol' | 'usage' | 'fatal'

/** Values that belong to the `reason` of an error. They never hold a secret. */
export type ErrorData = Readonly<Record<string, string | number | boolean>>

/** What a program reads instead of the message, if the code says too little. */
export interface ErrorReason {
  /** Tells the cases of one code apart, in snake_case. It stays the same between versions. */
  readonly reason?: string | undefined
  /** Values that belong to the reason. */
  readonly data?: ErrorData | undefined
}

/** Optional details of an error. */
export interface ErrorDetails extends ErrorReason {
  /** The error that led to this one. */
  readonly cause?: unknown
  /** What you can do about the error. Each class of errors has a default. */
  readonly kind?: ErrorKind
}

/**
 * An error of Myelin, with a fixed `code`, a `kind`, and a message of one line that says what is
 * wrong and how to fix it.
 */
export class MyelinError<Code extends string = string> extends Error {
  /** The code of the error, which stays the same between versions. */
  readonly code: Code
  /** What you can do about the error. */
  readonly kind: ErrorKind
  /** Tells the cases of one code apart, in snake_case. Most errors have none. */
  declare readonly reason?: string
  /** Values that belong to the reason. */
  declare readonly data?: ErrorData

  constructor(code: Code, message: string, details: ErrorDetails = {}) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause })
    this.name = new.target.name
    this.code = code
    this.kind = details.kind ?? 'protocol'
    if (details.reason !== undefined) this.reason = details.reason
    if (details.data !== undefined) this.data = details.data
  }
}

/** Whether it is an error of Myelin with one of these reasons. */
export function hasReason(error: unknown, ...reasons: readonly string[]): error is MyelinError {
  return error instanceof MyelinError && reasons.includes(error.reason as string)
}

const reasonName = /^[a-z][a-z0-9_]{0,63}$/
const dataName = /^[a-z][A-Za-z0-9]{0,63}$/
const dataFieldsMax = 16
const dataTextLengthMax = 1000

/**
 * The reason and the data of an error, or of what another process has sent for one. It leaves out
 * whatever is malformed or too large. `redact` gets each text of the data.
 */
export function readReason(from: unknown, redact = (text: string) => text): ErrorReason {
  const { reason, data } = Object(from)
  if (typeof reason !== 'string' || !reasonName.test(reason)) return {}
  const fields = Object.entries(typeof data === 'object' ? (data ?? {}) : {})
    .filter(([name, value]) => dataName.test(name) && isDataValue(value))
    .slice(0, dataFieldsMax)
    .map(([name, value]) => [name, typeof value === 'string' ? redact(value) : value])
  return fields.length === 0 ? { reason } : { reason, data: Object.fromEntries(fields) }
}

function isDataValue(value: unknown): boolean {
  if (typeof value === 'string') return value.length <= dataTextLengthMax && value.isWellFormed()
  return typeof value === 'boolean' || Number.isFinite(value)
}

/** The codes of `BaseError`. */
export type BaseErrorCode =
  | 'BASE_ASSERTION'
  | 'BASE_DEADLINE'
  | 'BASE_OPTION'
  | 'BASE_PACKAGE'
  | 'BASE_STORE'
  | 'BASE_THREAD'

/** An error of this package. Its `code` is one of `BaseErrorCode`. */
export class BaseError extends MyelinError<BaseErrorCode> {}

/** Throws `BASE_ASSERTION` if a condition does not hold that the code itself has to guarantee. */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new BaseError('BASE_ASSERTION', message, { kind: 'fatal' })
}

/** Asserts how constant limits relate. The tests run it, so bundles for pages leave the call out. */
export function assertLimits(condition: boolean, message: string): void {
  assert(condition, message)
}

/**
 * Describes an error in one line for people and logs: `CODE: message` for an error of Myelin, and
 * the message of any other error.
 */
export function describeError(error: unknown): string {
  if (error instanceof MyelinError) return `${error.code}: ${error.message}`
  if (isError(error)) return error.message
  return String(error)
}

/** Stands between the message of a stored error and each of its causes, in every language. */
export const causeSeparator = '; caused by '

/** What an outsider gets of the text of a stored error. */
export function withoutCauses(error: string): string {
  return error.split(causeSeparator, 1)[0] as string
}

/** The mailbox works again by itself when its disk does, or when another process lets go of it. */
export function isMailboxAway(error: unknown): boolean {
  if (!(error instanceof MyelinError)) return false
  const { code, kind } = error
  return code === 'EMBEDDED_HOME'
    ? kind === 'recoverable'
    : code === 'NODE_MAILBOX' && kind !== 'fatal'
}
