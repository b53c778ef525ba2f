// The side of a bridge that faces its agent.

import type { Agent } from '@myelin/fabric'
import { givenName } from '@myelin/feature'
import type { AgentId, TrustStore } from '@myelin/identity'
import { type BridgeAgent, Crossing } from '../crossing.ts'
import { keptMs } from '../limits.ts'

export type ServingAgent = BridgeAgent &
  Pick<Agent, 'peers'> & {
    readonly trust: TrustStore
    readonly sessions: { resolve(to: string): AgentId }
    readonly mail: { readonly box: Agent['mailbox'] }
  }

export function crossingOf(agent: ServingAgent, types: readonly string[]): Crossing {
  const named = (name: string) =>
    agent.trust.list().filter((one) => name !== '' && one.name === name)
  const idOf = (to: string) => {
    try {
      return agent.sessions.resolve(to)
    } catch {
      // After a restart, only the trust store has the name of a peer that is away.
      const [one, other] = named(to)
      return other === undefined ? one?.agent : undefined
    }
  }
  return new Crossing({
    agent,
    types: types.length > 0 ? [...new Set(types)] : ['data'],
    nameOf: (id) => givenName(agent, id),
    peerOf: (name) => named(name).find((one) => givenName(agent, one.agent) === name)?.agent,
    mail: {
      isConnected: (to) => {
        const id = idOf(to)
        return agent.peers().some((peer) => peer.agent === id)
      },
      awaitsNames: () => {
        const connected = new Set(agent.peers().map((peer) => peer.agent))
        return agent.trust.list().some((one) => one.name === '' && !connected.has(one.agent))
      },
      waitsFor: (to) => {
        const id = idOf(to)
        return id !== undefined && agent.mail.box.oldestFor(id) !== undefined
      },
      send: (to, type, value) =>
        agent.send(idOf(to) ?? to, type, value, { receipt: 'none', ttlMs: keptMs }),
    },
  })
}
