// The bounds of steps, messages and children at a keeper.

import { boundCases } from './bound-cases.ts'
import { keeperCast, workflowSuite } from './suite.ts'

workflowSuite('SQLite', keeperCast, { tags: ['slow'] }, boundCases)
