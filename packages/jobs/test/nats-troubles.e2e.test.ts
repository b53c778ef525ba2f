// Queues in NATS while the server or a worker fails.

import { nats } from './broker-scene.ts'
import { troubleSuite } from './broker-troubles.ts'

await troubleSuite(nats)
