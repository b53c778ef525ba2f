// The control methods for pools of workers: a call to any of them, and the list of who serves what.

import { base64urlDecode, base64urlEncode } from '@myelin/base'
import { type MethodCalls, parameterFault } from '@myelin/feature'
import type { CallParts } from './control-parts.ts'
import { request } from './control-request.ts'
import type { OwnMethods } from './own-methods.ts'
import { PeerNames } from './peer-names.ts'

export const anycastCalls: MethodCalls<Pick<OwnMethods, 'anycast' | 'services'>, CallParts> = {
  anycast: async ({ topic: to, balance, key, isRepeatable, ...content }, parts) => {
    const payload = base64urlDecode(content.payload)
    if (payload === undefined) throw parameterFault('payload is not base64url')
    const pool = { balance, key, isRepeatable }
    const answer = await request({ ...content, to, payload, pool }, parts)
    return { ...answer, payload: base64urlEncode(answer.payload) }
  },
  services: async (options, { agent, signal }) => {
    const services = await agent.network.services({ ...options, signal })
    const roles = new Map(agent.peers().map((peer) => [peer.agent, peer.roles]))
    const agents = services.agents.map((one) => ({ ...one, roles: roles.get(one.agent) ?? [] }))
    return new PeerNames(agent).within({ ...services, agents })
  },
}
