// The rows of the table, in its order.

import { pebbleRow } from './pebble.ts'
import { redisJobs } from './redis.ts'
import type { Row } from './row.ts'

export const rows: readonly Row[] = [
  // Brokers and stores.
  redisJobs,
  // Bridges.
  // Certificates.
  pebbleRow,
]
