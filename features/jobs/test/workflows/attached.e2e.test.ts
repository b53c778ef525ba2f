// The workflow suite with workers and handles of `attachAgent`.

import { attachedCast } from './attached-cast.ts'
import { workflowSuite } from './suite.ts'

workflowSuite('attached', attachedCast, {})
