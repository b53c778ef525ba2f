// The options of a worker with their defaults, as its attempts use them. Pure.

import { graceMsDefault, keepRunsMsDefault } from './limits.ts'
import type { WorkOptions } from './options.ts'

export function runOptionsOf(options: WorkOptions) {
  const { concurrency = 1, graceMs = graceMsDefault, keepRunsMs = keepRunsMsDefault } = options
  const { version, cleansUp, skipsTime } = options
  return { concurrency, graceMs, version, keepRunsMs, cleansUp, skipsTime }
}
