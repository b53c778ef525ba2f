// Agents with default settings and the calls of the guides.

import type { AgentId } from '@myelin/identity'
import { createAgent, type NodeAgent } from '@myelin/node'
import type { Client, Operation, Terms } from './client.ts'
import type { Call } from './traffic.ts'

const topic = 'reports/west'
/** The rivals sleep on sockets, so this session stays on its socket too. */
const sleeping = { session: { polling: false, sharedMemory: false } }

export const client: Client = {
  async openSender(terms) {
    const agent = await start('sender', terms, [`/ip4/${terms.host}/tcp/0`])
    const invitations: string[] = []
    for (let i = 0; i < (terms.traffic.receivers ?? 1); i += 1)
      invitations.push(await agent.invite())
    return {
      invitations,
      ready: async ([to]) => operationsOf(agent, to as AgentId, typeOf(terms))[terms.traffic.call],
    }
  },

  async openReceiver(terms, invitation, take) {
    const { call } = terms.traffic
    const agent = await start(`receiver-${process.pid}`, terms)
    if (call !== 'publish')
      agent.handle(typeOf(terms), ({ payload }) => {
        take(payload)
        return call === 'request' ? payload : undefined
      })
    await agent.join(invitation)
    if (call === 'publish')
      await agent.topics.subscribe(topic, ({ payload }) => take(payload)).ready
    return agent.id
  },
}

function start(name: string, { traffic, folder }: Terms, listen?: string[]): Promise<NodeAgent> {
  // Mail is on the disk only if the agent has a home.
  const home = traffic.call === 'mail' ? { home: folder } : {}
  return createAgent({
    name,
    ...home,
    ...(listen && { listen }),
    ...(traffic.isSleeping && sleeping),
  })
}

function typeOf({ traffic }: Terms): string {
  return traffic.size === 'json' ? 'json' : 'data'
}

function operationsOf(agent: NodeAgent, to: AgentId, type: string): Record<Call, Operation> {
  return {
    send: (payload) => agent.send(to, type, payload),
    sendMany: (payloads) => agent.sendMany(to, type, payloads as unknown[]),
    request: async (payload) => (await agent.request(to, type, payload)).payload,
    publish: (payload) => agent.topics.publish(topic, payload as Uint8Array),
    mail: (payload) => agent.mail.send(to, type, payload, { receipt: 'stored' }),
  }
}
