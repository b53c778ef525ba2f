// The members of an agent through which one of its programs reaches peers and the other programs.

import type { AgentCore } from '@myelin/agent'
import type { DoorAgent } from '@myelin/door'
import type { Agent, Messaging } from '@myelin/fabric'
import type { LocalProgram } from '@myelin/fabric/local'
import type { AgentMesh } from '@myelin/feature'
import { meshWithPrograms } from './program-mesh.ts'

export type MessagingMembers = Pick<
  Agent,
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

export function withPrograms<Members extends Messaging>(
  inner: Members,
  program: LocalProgram,
): Members {
  const { send, sendMany, request, requestStream, stream, handleStream, broadcast } = program
  return {
    ...inner,
    send,
    sendMany,
    request,
    requestStream,
    stream,
    handleStream,
    broadcast,
    mail: { ...inner.mail, send: program.sendMail, inbox: program.inbox },
    topics: { ...inner.topics, publish: program.publish, subscribe: program.subscribe },
  } as Members
}

/** The agent for a program at its door. */
export function membersOf(core: AgentCore, program: LocalProgram): DoorAgent & MessagingMembers {
  const { fabric } = core
  const { id, name, types } = fabric
  let mesh: AgentMesh | undefined
  return {
    ...withPrograms(fabric.messaging(), program),
    id,
    name,
    types,
    get addresses() {
      return fabric.addresses
    },
    get mesh() {
      mesh ??= core.runningMesh && meshWithPrograms(core.runningMesh.toMembers(), program)
      return mesh
    },
  }
}
