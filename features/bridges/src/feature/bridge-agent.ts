// The side of a bridge that faces its agent.

import type { Agent } from '@myelin/fabric'
import { givenName } from '@myelin/feature'
import type { AgentId, TrustStore } from '@myelin/identity'
import { type BridgeAgent, Crossing } from '../crossing.ts'
import { type MailingAgent, UnreadMail } from './unread-mail.ts'

export type ServingAgent = BridgeAgent &
  MailingAgent &
  Pick<Agent, 'peers'> & {
    readonly configuration: { readonly home: string | undefined }
    readonly trust: TrustStore
    readonly sessions: { resolve(to: string): AgentId }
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
  const unread = new UnreadMail(agent)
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
      isUnread: (to, type) => {
        const id = idOf(to)
        return id !== undefined && unread.has(id, type)
      },
      send: (to, type, value, asksReceipt = false) =>
        unread.send(idOf(to) ?? agent.sessions.resolve(to), { type, value, asksReceipt }),
    },
  })
}
