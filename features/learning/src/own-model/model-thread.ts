// The thread in which the coordinator of a large model computes.

import { workerData } from 'node:worker_threads'
import { serveWork } from '@myelin/base/work'
import { modelArithmetic } from './model-arithmetic.ts'

serveWork(modelArithmetic(workerData))
