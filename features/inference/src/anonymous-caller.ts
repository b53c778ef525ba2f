// Reaches a server in an anonymous visit (docs/guides/hiding/anonymous-credentials.md), and in no other way.

import { Mutex, withDeadline } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import type { AgentCredentials, Visit } from '@myelin/credentials/feature'
import type { Agent, PeerTarget } from '@myelin/fabric'
import { registerBytes } from '@myelin/feature'
import { bytesOf, type InferenceCaller, requestLimits, unavailable } from './caller.ts'
import { inferenceType } from './protocol.ts'

/** An agent of `createAgent` has this. */
export interface Visitor extends Pick<Agent, 'types'> {
  readonly network: { readonly credentials: Pick<AgentCredentials, 'visit'> }
}

/**
 * Calls a peer without a name, by showing the capability `forward-propagation`. All requests share a visit, and if that ends,
 * another begins. Dispose the caller to end it.
 */
export function anonymousCallerOf(
  agent: Visitor,
  peer: PeerTarget,
): InferenceCaller & AsyncDisposable {
  registerBytes(agent, inferenceType)
  const closing = new AbortController()
  const begin = () =>
    agent.network.credentials.visit(peer, { show: ['forward-propagation'], signal: closing.signal })
  const mutex = new Mutex()
  let current: Visit | undefined
  const caller: InferenceCaller = async (request, options) => {
    if (closing.signal.aborted) throw unavailable('the anonymous caller is disposed; make another')
    const visiting = mutex.run(async () => {
      if (current?.isOpen) return current
      current = undefined
      current = await begin()
      return current
    })
    const visit = await withDeadline(visiting, { ...options, clock: systemClock, what: 'a visit' })
    return bytesOf(await visit.request(inferenceType, request, requestLimits(options)))
  }
  const close = async () => {
    closing.abort()
    await mutex.settled()
    await current?.close()
  }
  return Object.assign(caller, { [Symbol.asyncDispose]: close })
}
