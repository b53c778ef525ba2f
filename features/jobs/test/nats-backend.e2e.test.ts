// The suite of backends, for queues in NATS.

import { brokerScene, nats, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import { backendSuite } from './backend-suite.ts'

const server = await sharedServer(nats)
backendSuite(nats.name, (t) => brokerScene(t, server.url), { skip: nats.skip })
