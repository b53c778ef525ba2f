// The rows of the table, in its order.

import { brokerRows } from './broker-rows.ts'
import { collectorRow } from './collector.ts'
import { mosquittoBridge } from './mosquitto.ts'
import { natsBridge } from './nats-bridge.ts'
import { natsFailoverRows } from './nats-failover.ts'
import { pebbleRow } from './pebble.ts'
import { redisFailoverRows } from './redis-failover.ts'
import type { Row } from './row.ts'

export const rows: readonly Row[] = [
  // Brokers and stores.
  ...brokerRows,
  ...natsFailoverRows,
  ...redisFailoverRows,
  collectorRow,
  // Bridges.
  mosquittoBridge,
  natsBridge,
  // Certificates.
  pebbleRow,
]
