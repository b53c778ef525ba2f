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

/** Optional details of an error. */
export interface ErrorDetails {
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

  constructor(code: Code, message: string, details: ErrorDetails = {}) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause })
    this.name = new.target.name
    this.code = code
    this.kind = details.kind ?? 'protocol'
  }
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
