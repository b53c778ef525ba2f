// Makes a home with the released sources, and prints the id of its agent.

import { readFileSync } from 'node:fs'
import { createAgent } from '@myelin/node'

const { name, home, invitation } = JSON.parse(readFileSync(0, 'utf8'))
const agent = await createAgent({ name, home })
await agent.join(invitation, { roles: ['member'] })
console.log(agent.id)
await agent.close()
