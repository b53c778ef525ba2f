// Queues in NATS while the server or a worker fails.

import { nats } from '@myelin/fixtures/jobs/broker-scene'
import { troubleSuite } from './broker-troubles.ts'

await troubleSuite(nats)
