// What a handler has thrown, as its job keeps it.

import { causeSeparator, describeError, isError, redactUrls } from '@myelin/base'
import { causesMax, reasonLengthMax, stackLengthMax } from './limits.ts'

/** The message of the error alone. */
export function reasonOf(error: unknown): string {
  try {
    return (fieldsOf(error) || describeError(error) || String(error))
      .slice(0, reasonLengthMax)
      .toWellFormed()
  } catch {
    return 'the handler has thrown something that has no text'
  }
}

/** The same without the logins and queries of URLs. */
export function redactedReasonOf(error: unknown): string {
  return redactUrls(reasonOf(error))
}

/** The message with those of its causes, and the stacks of all, without the logins and queries of URLs. */
export function detailsOf(thrown: unknown): { error: string; stack: string | undefined } {
  try {
    const chain = chainOf(thrown)
    let error = reasonOf(thrown)
    for (const cause of chain.slice(1).map(reasonOf))
      if (!error.includes(cause)) error += causeSeparator + cause
    const stacks = chain.flatMap((one) => (isError(one) && one.stack ? one.stack : []))
    const stack = stacks
      .map((one) => shortened(redactUrls(one), stackLengthMax / stacks.length - 20))
      .join('\ncaused by ')
    return { error: reasonOf(redactUrls(error)), stack: stack.toWellFormed() || undefined }
  } catch {
    // A getter of the error has thrown.
    return { error: reasonOf(thrown), stack: undefined }
  }
}

/** The error body of an API. Its other fields may hold the request with its keys. */
function fieldsOf(thrown: unknown): string {
  if (typeof thrown !== 'object' || thrown === null || isError(thrown)) return ''
  const { status, code, message, error } = thrown as Record<string, unknown>
  return [status, code, message, error, Object(error).message]
    .filter((field) => typeof field === 'string' || typeof field === 'number')
    .join(' ')
}

/** The error with its causes, and with the errors of an `AggregateError`. */
export function chainOf(thrown: unknown): readonly unknown[] {
  const chain = new Set([thrown])
  try {
    for (const one of chain) {
      const inner: unknown[] = one instanceof AggregateError ? one.errors : []
      for (const cause of [isError(one) ? one.cause : undefined, ...inner])
        if (cause !== undefined && cause !== null && chain.size <= causesMax) chain.add(cause)
    }
  } catch {
    // A getter of the error has thrown.
  }
  return [...chain]
}

/** JavaScript puts the failing line first and Python puts it last, so both ends stay. */
export function shortened(text: string, lengthMax: number, gap = '\n…\n'): string {
  const half = Math.floor(lengthMax / 2)
  return text.length <= lengthMax ? text : `${text.slice(0, half)}${gap}${text.slice(-half)}`
}
