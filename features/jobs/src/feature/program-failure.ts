// The failure of a handler in another program, as an error of this one. Pure.

import { Refusal } from '@myelin/fabric'

/**
 * In the `error` of `job-finish`, the program's own stack trace may follow this. Each job names it
 * to the program.
 */
export const stackSeparator = '\u0000stack\u0000'

/** Its `stack` is that of the program, or undefined. The frames of the agent would say nothing. */
export function programFailure(text: string, isFinal: boolean): Error {
  const [message = '', stack] = text.split(stackSeparator, 2)
  const error = isFinal ? new Refusal(message) : new Error(message || 'no reason given')
  return Object.assign(error, { stack: stack || undefined })
}

/** The `error` of `job-finish`. */
export function failureText(reason: string, stack = ''): string {
  return `${reason}${stackSeparator}${stack}`
}
