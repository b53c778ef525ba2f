// The suite of backends, for queues in Redis.

import { backendSuite } from './backend-suite.ts'
import { brokerScene, redis, sharedServer } from './broker-scene.ts'

const server = await sharedServer(redis)
backendSuite(redis.name, (t) => brokerScene(t, server.url), { skip: redis.skip })
