// The daily troubles of a queue in Redis, with workers as processes.

import { redis } from '../../packages/jobs/test/broker-scene.ts'
import { workerSuite } from '../faults/job-workers/suite.ts'

await workerSuite(redis)
