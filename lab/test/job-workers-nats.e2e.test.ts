// The daily troubles of a queue in NATS, with workers as processes.

import { nats } from '../../packages/jobs/test/broker-scene.ts'
import { workerSuite } from '../faults/job-workers/suite.ts'

await workerSuite(nats)
