// Reads whole databases, which would hold up the event loop of an agent.

import { parentPort, workerData } from 'node:worker_threads'
import { findDamage } from '@myelin/storage'

parentPort?.postMessage((workerData as readonly string[]).map(findDamage))
