// Agents with default settings and the calls of the guides.

import type { AgentId } from '@myelin/identity'
import { createAgent, type NodeAgent } from '@myelin/node'
import type { Client, Operation, Terms } from './client.ts'
import { type Call, isStored } from './traffic.ts'

const topic = 'reports/west'
/** The rivals sleep on sockets, so this session stays on its socket too. */
const sleeping = { session: { polling: false, sharedMemory: false } }

export const client: Client = {
  async openSender(terms) {
    const agent = await start('sender', terms, [`/ip4/${terms.host}/tcp/0`])
    if (terms.traffic.call === 'retain') await agent.topics.retain(topic)
    const invitations: string[] = []
    for (let i = 0; i < (terms.traffic.receivers ?? 1); i += 1)
      invitations.push(await agent.invite({ roles: ['member'] }))
    return {
      invitations,
      ready: async ([to]) => operationsOf(agent, to as AgentId, typeOf(terms))[terms.traffic.call],
    }
  },

  async openReceiver(terms, invitation, take) {
    const { call } = terms.traffic
    const agent = await start(`receiver-${process.pid}`, terms)
    if (call !== 'publish' && call !== 'retain')
      agent.handle(typeOf(terms), ({ payload }) => {
        take(payload)
        return call === 'request' ? payload : undefined
      })
    const from = await agent.join(invitation, { roles: ['member'] })
    if (call === 'retain') void readAll(await agent.topics.inbox(topic, { from }), take)
    if (call === 'publish')
      await agent.topics.subscribe(topic, ({ payload }) => take(payload)).ready
    return agent.id
  },
}

async function readAll(
  inbox: AsyncIterable<{ readonly payload: unknown }>,
  take: (payload: unknown) => void,
): Promise<void> {
  for await (const { payload } of inbox) take(payload)
}

function start(name: string, { traffic, folder }: Terms, listen?: string[]): Promise<NodeAgent> {
  // Without a home, an agent stores in memory.
  const home = isStored(traffic) ? { home: folder } : {}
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
    retain: (payload) => agent.topics.publish(topic, payload as Uint8Array),
    mail: (payload) => agent.mail.send(to, type, payload, { receipt: 'stored' }),
  }
}
