// The thread in which SEAL computes.

import { workerData } from 'node:worker_threads'
import { serveWork } from '@myelin/base/work'
import { ckksTasks } from './ckks/tasks.ts'

serveWork(ckksTasks(workerData))
