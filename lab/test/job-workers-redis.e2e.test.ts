// The daily troubles of a queue in Redis, with workers as processes.

import { redis } from '@myelin/fixtures/jobs/broker-scene'
import { workerSuite } from '../faults/job-workers/suite.ts'

await workerSuite(redis)
