// The bounds of steps, messages and children, with workers and handles of `attachAgent`.

import { attachedCast } from './attached-cast.ts'
import { boundCases } from './bound-cases.ts'
import { workflowSuite } from './suite.ts'

workflowSuite('attached', attachedCast, { tags: ['slow'] }, boundCases)
