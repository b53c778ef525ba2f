// The suite of backends, for queues in Redis.

import { brokerScene, redis, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import { backendSuite } from './backend-suite.ts'

const server = await sharedServer(redis)
backendSuite(redis.name, (t) => brokerScene(t, server.url), { skip: redis.skip })
