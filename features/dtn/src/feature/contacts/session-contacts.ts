// Sends bundles between agents that have a session. Each is a request, whose answer says whether
// the bundle was stored. The session proves the neighbour, and the guard accepts bundles from peers
// that may send the type `bundle`.

import type { Clock } from '@myelin/base'
import type { Agent } from '@myelin/fabric'
import { registerBytes } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { type RoutePreference, scoreOf, usualCostOf } from '@myelin/mail'
import type { Endpoint } from '../../bundle/endpoint.ts'
import type { BundleNode } from '../../node/bundle-node.ts'
import type { BundleLink } from '../../node/ports.ts'

export const bundleTypeName = 'bundle'

const answers = { refused: 0, taken: 1 } as const

/** How long a neighbour that did not answer is not asked again. */
const pauseMs = 30_000
/** Before a longer bundle, an empty request finds out whether the peer takes bundles at all. */
const unaskedBytesMax = 16_384
/** It accepts no bundles, or none from this agent, in this session. */
const finalCodes: ReadonlySet<unknown> = new Set([
  'FABRIC_NO_HANDLER',
  'FABRIC_TYPE_UNKNOWN',
  'FABRIC_FORBIDDEN',
  'FABRIC_INCAPABLE',
])

export interface SessionContactOptions {
  readonly clock: Clock
  readonly bundleBytesMax: number
  readonly prefer?: RoutePreference
}

/** The node that belongs to an agent. */
export function nodeOfAgent(agent: AgentId): Endpoint {
  return `dtn://${agent}/`
}

/** Keeps contact with every connected agent that accepts bundles, until disposed. */
export function contactsOverSessions(
  agent: Pick<Agent, 'types' | 'handle' | 'request' | 'peers' | 'sessions'>,
  node: BundleNode,
  { clock, bundleBytesMax, prefer }: SessionContactOptions,
): Disposable {
  registerBytes(agent, bundleTypeName)
  const contacts = new Map<AgentId, Disposable>()
  const end = (id: AgentId) => {
    contacts.get(id)?.[Symbol.dispose]()
    contacts.delete(id)
  }
  let isOver = false
  const isConnected = (id: AgentId) => agent.peers().some((peer) => peer.agent === id)
  /** The contact ends with the first bundle that gets no answer, and starts again while the session lasts. */
  const failed = (id: AgentId, error: unknown) => {
    const { code } = error as { readonly code?: unknown }
    if (!contacts.has(id) || finalCodes.has(code)) return
    end(id)
    clock.setTimer(pauseMs, () => {
      if (!isOver && isConnected(id)) begin(id)
    })
  }
  const begin = (id: AgentId) => {
    if (contacts.has(id)) return
    let hasAnswered = false
    const ask = async (bytes: Uint8Array) => {
      const { payload } = await agent.request(id, bundleTypeName, bytes).catch((error) => {
        failed(id, error)
        throw error
      })
      hasAnswered = true
      return payload
    }
    const link: BundleLink = {
      neighbour: nodeOfAgent(id),
      get bundleBytesMax() {
        const peer = agent.peers().find((one) => one.agent === id)
        return Math.min(bundleBytesMax, peer?.messageBytesMax ?? bundleBytesMax)
      },
      score: (bytes) => scoreOf(usualCostOf('direct', bytes), prefer),
      async send(bundle) {
        if (!hasAnswered && bundle.length > unaskedBytesMax) await ask(new Uint8Array())
        const payload = await ask(bundle)
        const isTaken = payload instanceof Uint8Array && payload[0] === answers.taken
        return isTaken ? 'taken' : 'refused'
      },
    }
    contacts.set(id, node.attach(link))
  }
  const handler = agent.handle<Uint8Array>(bundleTypeName, async ({ payload, from }) => {
    if (payload.length === 0) return Uint8Array.of(answers.refused)
    // The payload's memory belongs to the session, but a store may keep the bundle, so it is copied.
    const taken = await node.take(payload.slice(), nodeOfAgent(from))
    return Uint8Array.of(taken.ok ? answers.taken : answers.refused)
  })
  const watching = agent.sessions.watch((event) => {
    if (event.kind === 'connected') begin(event.peer.agent)
    else if (event.kind === 'disconnected') {
      const { agent: id } = event
      if (!isConnected(id)) end(id)
    }
  })
  for (const peer of agent.peers()) begin(peer.agent)
  return {
    [Symbol.dispose]: () => {
      isOver = true
      watching[Symbol.dispose]()
      handler[Symbol.dispose]()
      for (const id of [...contacts.keys()]) end(id)
    },
  }
}
