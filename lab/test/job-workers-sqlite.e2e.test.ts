// The daily troubles of a queue in SQLite, with workers as processes.

import { workerSuite } from '../faults/job-workers/suite.ts'

await workerSuite()
