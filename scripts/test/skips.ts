// The skips that CI accepts. Any other fails there: a program that was not installed must not turn its tests off unnoticed.

/** By the reason that the test gives, why CI cannot run it either. */
const acceptedSkips: readonly (readonly [reason: RegExp, why: string])[] = []

export function isAcceptedSkip(reason: string): boolean {
  return acceptedSkips.some(([pattern]) => pattern.test(reason))
}
