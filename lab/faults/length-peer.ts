// An agent that answers a request with the length of its payload. It prints an invitation.

import { createAgent, registerBytes } from '@myelin/node'

const agent = await createAgent({ name: 'store', listen: ['/ip4/127.0.0.1/tcp/0'] })
registerBytes(agent, 'length')
agent.handle('length', ({ payload }) => Buffer.from(`${(payload as Uint8Array).length}`))
console.log(await agent.invite())
