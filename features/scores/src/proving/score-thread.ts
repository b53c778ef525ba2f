// The thread that commits, proves and verifies.

import { serveWork } from '@myelin/base/work'
import { scoreTasks } from './tasks.ts'

serveWork(scoreTasks())
