// The control methods for pools of workers: a call to any of them, and the list of who serves what.

import { requireMesh } from '@myelin/door'
import type { MethodCalls } from '@myelin/feature'
import { commandMembers } from '../programs/command-programs.ts'
import type { CallParts } from './control-parts.ts'
import { describeAnswer } from './control-request.ts'
import { payloadOf } from './control-send.ts'
import type { OwnMethods } from './own-methods.ts'
import { PeerNames } from './peer-names.ts'

export const anycastCalls: MethodCalls<Pick<OwnMethods, 'anycast' | 'services'>, CallParts> = {
  anycast: async (call, { agent, sender = commandMembers(agent), signal }) => {
    const { topic, type, balance, key, isRepeatable, timeoutMs } = call
    const options = { balance, key, isRepeatable, timeoutMs, signal }
    const answer = await requireMesh(sender).anycast(
      topic,
      type,
      payloadOf(agent, call).value,
      options,
    )
    return describeAnswer(answer, { agent })
  },
  services: async (options, { agent, signal }) => {
    const services = await agent.network.services({ ...options, signal })
    const roles = new Map(agent.peers().map((peer) => [peer.agent, peer.roles]))
    const agents = services.agents.map((one) => ({ ...one, roles: roles.get(one.agent) ?? [] }))
    return new PeerNames(agent).within({ ...services, agents })
  },
}
