// Three agents in one process that form a cluster, serve the store, and vote.

import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { createAgent, type NodeAgent } from 'myelin'
import { keyValueServer } from './store.ts'
import { chooseRate, voteOnRates } from './vote.ts'

export async function openCluster(names: readonly string[]): Promise<readonly NodeAgent[]> {
  const agents: NodeAgent[] = []
  for (const name of names) {
    const agent = await createAgent({ name, listen: ['/ip4/127.0.0.1/tcp/0'] })
    for (const other of agents) await agent.join(await other.invite())
    agents.push(agent)
  }
  const members = agents.map(({ id }) => id)
  await Promise.all(agents.map(({ cluster }) => cluster.start(members)))
  return agents
}

if (import.meta.main) {
  const agents = await openCluster(['ann', 'ben', 'cem'])
  for (const [i, agent] of agents.entries()) voteOnRates(agent, i + 1)
  const [ann] = agents
  if (ann !== undefined) await chooseRate(ann, [0.001, 0.05, 5])
  for (const agent of agents) {
    const server = keyValueServer(agent.cluster).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    console.log(`${agent.name}: curl http://127.0.0.1:${port}/learning-rate`)
  }
}
