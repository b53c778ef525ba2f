// Makes the program that has created an agent one of that agent's programs.

import type { NodeAgent } from '@myelin/agent'
import { isPlaceholder } from '@myelin/door'
import type { LocalProgram } from '@myelin/fabric/local'
import type { AgentMesh } from '@myelin/mesh/agent-mesh'
import { programsOf } from '../programs/agent-programs.ts'
import { messagingOf } from '../programs/program-members.ts'
import { programMesh } from '../programs/program-mesh.ts'

/** Replaces the agent's members, so call it before anything else has them. Features use the fabric. */
export function addHostingProgram(agent: NodeAgent, isOwn: (to: string) => boolean): LocalProgram {
  const program = programsOf(agent).programs.add({ isHost: true, isOwn })
  Object.assign(agent, messagingOf(agent, program))
  // The mesh opens later.
  let mesh: AgentMesh | undefined
  Object.defineProperty(agent, 'mesh', {
    get: () => mesh,
    set: (opened: AgentMesh) => {
      mesh = programMesh(opened, program, agent.types)
    },
  })
  // An attached program may name a type before the hosting program has registered its codec.
  const { types } = agent
  const register = types.register.bind(types)
  types.register = (type) => {
    if (isPlaceholder(agent, type?.name)) types.unregister(type.name)
    register(type)
  }
  return program
}
