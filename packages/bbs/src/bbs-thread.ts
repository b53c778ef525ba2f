// The thread in which BBS computes. Each operation takes about a tenth of a second.

import { serveWork } from '@myelin/base/work'
import { tasks } from './tasks.ts'

serveWork(tasks)
