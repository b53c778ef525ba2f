// An agent that computes layers 1 and 2 of other agents' networks. It prints its id and a join token, and
// works until it is stopped. An agent that joins may send layer data, and nothing else.

import { createAgent } from 'myelin'
import type { Policy } from 'myelin/guard'
import { serveStages } from 'myelin/learning'
import { rates } from './plan.ts'

const policy: Policy = {
  trainer: {
    sends: ['forward-data', 'backward-data', 'weight-sync'],
    receives: ['*'],
    capabilities: ['forward-propagation', 'backpropagation', 'weight-sync'],
    resources: ['layer/1', 'layer/2'],
  },
}
const agent = await createAgent({ name: 'helper', listen: ['/ip4/127.0.0.1/tcp/0'], policy })
serveStages(agent, rates)
console.log(`${agent.id} ${await agent.invite({ roles: ['trainer'] })}`)
