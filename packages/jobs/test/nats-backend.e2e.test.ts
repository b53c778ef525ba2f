// The suite of backends, for queues in NATS.

import { backendSuite } from './backend-suite.ts'
import { brokerScene, nats, sharedServer } from './broker-scene.ts'

const server = await sharedServer(nats)
backendSuite(nats.name, (t) => brokerScene(t, server.url), { skip: nats.skip })
