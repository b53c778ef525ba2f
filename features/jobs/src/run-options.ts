// The options of a worker with their defaults, as its attempts use them. Pure.

import { graceMsDefault } from './limits.ts'
import type { WorkOptions } from './options.ts'

/** `keepRunsMs` stays undefined if the program has not chosen it, because it is warned then. */
export function runOptionsOf(options: WorkOptions) {
  const { concurrency = 1, graceMs = graceMsDefault, cleansUp, skipsTime, legacySteps } = options
  const { keepRunsMs = legacySteps ? 0 : undefined } = options
  const { version, onChangedCode } = options
  const steps = { keepRunsMs, cleansUp, skipsTime, legacySteps, onChangedCode }
  return { concurrency, graceMs, version, ...steps }
}
