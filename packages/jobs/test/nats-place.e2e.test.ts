// The suite of places, for queues in NATS.

import { brokerScene, nats, sharedServer } from './broker-scene.ts'
import { placeSuite } from './place-suite.ts'

const server = await sharedServer(nats)
placeSuite(nats.name, (t) => brokerScene(t, server.url), { skip: nats.skip })
