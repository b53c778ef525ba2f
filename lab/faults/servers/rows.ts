// The rows of the table, in its order.

import { mosquittoBridge } from './mosquitto.ts'
import { natsBridge } from './nats-bridge.ts'
import { pebbleRow } from './pebble.ts'
import { redisJobs } from './redis.ts'
import type { Row } from './row.ts'

export const rows: readonly Row[] = [
  // Brokers and stores.
  redisJobs,
  // Bridges.
  mosquittoBridge,
  natsBridge,
  // Certificates.
  pebbleRow,
]
