// Mail through a broker, confirmed as `stored`. Half of it is for an agent that is away until the trouble is over.

import type { NodeAgent } from '@myelin/node'
import type { Cell } from './cell.ts'
import type { Scene } from './row.ts'
import { login, passwordFile, type Troubled } from './troubled.ts'

export async function mailScene(cell: Cell, server: Troubled): Promise<Scene> {
  const relay = { engine: server.url, engineUser: login.user }
  const options = { listen: [], relay: { ...relay, enginePasswordFile: passwordFile(cell) } }
  const arrived = new Set<string>()
  const first = await cell.agent('sender', { listen: [] })
  const trust = [{ agent: first.id, name: 'sender' }]
  await cell.close(first)
  const recipient = async (name: string) => {
    const agent = await cell.agent(name, { ...options, trust })
    void read(agent, arrived)
    return agent
  }
  const [present, absent] = [await recipient('present'), await recipient('absent')]
  const known = [present, absent].map(({ id, name }) => ({ agent: id, name }))
  const sender = await cell.agent('sender', { ...options, trust: known })
  await sender.mail.send(absent.id, 'json', 'hello', { receipt: 'read' })
  await cell.close(absent)
  let count = 0
  let back: Promise<unknown> | undefined
  return {
    ...server,
    work: (id) => {
      const { id: to } = count++ % 2 === 0 ? absent : present
      return sender.mail.send(to, 'json', id, { receipt: 'stored' })
    },
    missing: async (ids) => {
      back ??= recipient('absent')
      await back
      return ids.filter((id) => !arrived.has(id))
    },
  }
}

async function read(agent: NodeAgent, arrived: Set<string>): Promise<void> {
  for await (const mail of agent.mail.inbox({ types: ['json'] })) {
    arrived.add(String(mail.payload))
    await mail.ack()
  }
}
