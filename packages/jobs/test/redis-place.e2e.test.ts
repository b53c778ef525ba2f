// The suite of places, for queues in Redis.

import { brokerScene, redis, sharedServer } from './broker-scene.ts'
import { placeSuite } from './place-suite.ts'

const server = await sharedServer(redis)
placeSuite(redis.name, (t) => brokerScene(t, server.url), { skip: redis.skip })
