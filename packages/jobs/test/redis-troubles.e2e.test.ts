// Queues in Redis while the server or a worker fails.

import { redis } from './broker-scene.ts'
import { troubleSuite } from './broker-troubles.ts'

await troubleSuite(redis)
