// Waits and children of attached workers in Redis, where their agent checks each signer itself.

import { brokerScene, redis, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import { answerCases } from './answer-cases.ts'
import { attachedGuests } from './attached-cast.ts'
import { childCases } from './child-cases.ts'
import { workflowSuite } from './suite.ts'
import { waitCases } from './wait-cases.ts'

const server = await sharedServer(redis)

workflowSuite(
  'attached, Redis',
  async (t) => {
    const { submitter, settings } = await brokerScene(t, server.url)
    const guest = attachedGuests(t, submitter, settings)
    const worker = (roles = ['worker']) => guest('hand', roles)
    return { submitter, manager: submitter, worker, hand: await worker() }
  },
  { skip: redis.skip },
  { ...waitCases, ...answerCases, ...childCases },
)
