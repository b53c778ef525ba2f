// Agents as programs have them, over TCP: with types, rules and handlers, in a mesh whose members trust each other. Each
// connection comes from an agent of its own, which starts for it.

import { systemRandom } from '@myelin/base/system'
import { type AgentId, MeshKey } from '@myelin/identity'
import { createAgent, type NodeAgent } from '@myelin/node'
import { ignore, type Kind, type Link } from './link.ts'

const sessionsMax = 100_000

/** An agent that `echoes` answers each message itself, so the bench keeps nothing for its peers and gets no links. */
export function agents({ echoes = false } = {}): Kind {
  return {
    name: 'myelin',
    listen: async (onLink) => {
      const key = MeshKey.generate(systemRandom).toText()
      const links = new Map<AgentId, AgentLink>()
      const agent = await createAgent({
        name: 'far',
        listen: ['/ip4/127.0.0.1/tcp/0'],
        limits: { sessionsMax },
        mesh: { key, admission: 'accept' },
      })
      const address = { address: agent.addresses[0] ?? '', key }
      if (echoes) {
        agent.handle('data', ({ from, payload }) => agent.send(from, 'data', payload))
        return address
      }
      agent.sessions.watch((event) => {
        if (event.kind === 'disconnected') links.delete(event.agent)
        if (event.kind !== 'connected') return
        const link = new AgentLink(agent, event.peer.agent)
        links.set(event.peer.agent, link)
        onLink(link)
      })
      agent.handle('data', ({ from, payload }) => links.get(from)?.receive(payload))
      return address
    },
    dial: async ({ address, key }) => {
      const mesh = { key: String(key), admission: 'accept' } as const
      const agent = await createAgent({ name: 'near', mesh })
      const peer = await agent.connect(String(address))
      const link = new AgentLink(agent, peer.agent)
      agent.handle('data', ({ payload }) => link.receive(payload))
      return link
    },
  }
}

class AgentLink implements Link {
  receive: (payload: Uint8Array) => void = ignore
  readonly #agent: NodeAgent
  readonly #peer: AgentId
  #taken: Promise<void> | undefined

  constructor(agent: NodeAgent, peer: AgentId) {
    this.#agent = agent
    this.#peer = peer
  }

  /** As programs do it: each message is awaited before the next. */
  send(payload: Uint8Array): boolean {
    this.#taken = this.#agent.send(this.#peer, 'data', payload)
    return false
  }

  drained(): Promise<void> {
    return this.#taken ?? Promise.resolve()
  }

  destroy(): void {
    void this.#agent.close({ drainMs: 0 })
  }
}
