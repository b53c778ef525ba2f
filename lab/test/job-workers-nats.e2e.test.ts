// The daily troubles of a queue in NATS, with workers as processes.

import { nats } from '@myelin/fixtures/jobs/broker-scene'
import { workerSuite } from '../faults/job-workers/suite.ts'

await workerSuite(nats)
