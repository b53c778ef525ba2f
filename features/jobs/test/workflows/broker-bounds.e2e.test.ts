// The bounds of steps, messages and children in Redis and NATS.

import { nats, redis, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import { boundCases } from './bound-cases.ts'
import { brokerCast } from './broker-cast.ts'
import { workflowSuite } from './suite.ts'

const servers = await Promise.all(
  [redis, nats].map(async (kind) => ({ ...kind, server: await sharedServer(kind) })),
)
for (const { name, skip, server } of servers)
  workflowSuite(name, (t) => brokerCast(t, server.url), { skip }, boundCases)
