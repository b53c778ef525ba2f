// Queues in Redis while the server or a worker fails.

import { redis } from '@myelin/fixtures/jobs/broker-scene'
import { troubleSuite } from './broker-troubles.ts'

await troubleSuite(redis)
