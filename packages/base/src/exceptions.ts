// How a programmer gets to see what a handler or another callback has thrown. None of it reaches a peer.

import { describeError } from './errors.ts'
import { printedExceptions, shownCausesMax } from './limits.ts'
import type { Clock, Logger } from './ports.ts'
import { isError } from './realm.ts'
import { redactUrls } from './redact.ts'
import { TokenBucket } from './token-bucket.ts'

/** The fields of a log event about an exception in the code of a program. */
export function exceptionFields(error: unknown): { reason: string; stack: string } {
  const stacks: string[] = []
  let one = error
  do {
    const { stack = '', message = '', cause } = isError(one) ? one : ({} as Error)
    // Only V8 begins a stack with the message.
    stacks.push(stack !== '' && stack.includes(message) ? stack : `${textOf(one)}\n${stack}`.trim())
    one = cause
  } while (one !== undefined && stacks.length <= shownCausesMax)
  return { reason: textOf(error), stack: stacks.join('\ncaused by ') }
}

/** The logger of an agent that was given none. It prints the events that have a stack, and drops the others. */
export function exceptionPrinter(clock: Pick<Clock, 'monotonicMs'>): Logger {
  const allowance = new TokenBucket(printedExceptions, clock.monotonicMs())
  let skipped = 0
  const logger: Logger = {
    child: () => logger,
    log(_level, event, fields) {
      if (fields?.stack === undefined) return
      if (!allowance.take(1, clock.monotonicMs())) {
        skipped += 1
        return
      }
      const { stack, reason: _, ...about } = fields
      const facts = JSON.stringify({ ...about, skipped: skipped || undefined })
      skipped = 0
      // A message may quote a peer, who must not control the terminal.
      const text = `myelin: ${event} ${facts}\n${stack}`.replace(/[^\P{Cc}\n\t]/gu, '?')
      // biome-ignore lint/suspicious/noConsole: it is standard error, also in threads and pages
      globalThis.console?.error(redactUrls(text))
    },
  }
  return logger
}

/** Anything can be thrown, also what has no text. */
function textOf(thrown: unknown): string {
  try {
    return describeError(isError(thrown) ? thrown : (Object(thrown).message ?? thrown))
  } catch {
    return typeof thrown
  }
}
