import { redis } from '@myelin/fixtures/jobs/broker-scene'
import { brokerSuite } from './broker-suite.ts'

await brokerSuite(redis)
