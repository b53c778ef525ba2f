// The members of an agent through which one of its programs reaches peers and the other programs.

import type { NodeAgent } from '@myelin/agent'
import type { DoorAgent } from '@myelin/door'
import type { LocalProgram } from '@myelin/fabric/local'
import type { AgentMesh } from '@myelin/mesh/agent-mesh'
import { programMesh } from './program-mesh.ts'

export type MessagingMembers = Pick<
  NodeAgent,
  | 'send'
  | 'sendMany'
  | 'request'
  | 'requestStream'
  | 'stream'
  | 'handleStream'
  | 'broadcast'
  | 'mail'
  | 'topics'
>

export function messagingOf({ mail, topics }: NodeAgent, program: LocalProgram): MessagingMembers {
  const { send, sendMany, request, requestStream, stream, handleStream, broadcast } = program
  const members = { send, sendMany, request, requestStream, stream, handleStream, broadcast }
  return {
    ...members,
    mail: { ...mail, send: program.sendMail, inbox: program.inbox },
    topics: { ...topics, publish: program.publish, subscribe: program.subscribe },
  } as MessagingMembers
}

/** The agent for a program at its door. */
export function membersOf(agent: NodeAgent, program: LocalProgram): DoorAgent & MessagingMembers {
  const { id, name, types, handle } = agent
  let mesh: AgentMesh | undefined
  return {
    ...messagingOf(agent, program),
    id,
    name,
    types,
    handle,
    get addresses() {
      return agent.addresses
    },
    get mesh() {
      mesh ??= agent.mesh && programMesh(agent.mesh.plain, program)
      return mesh
    },
  }
}
