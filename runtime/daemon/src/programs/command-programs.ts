// The commands count as programs of an agent that has a door: one that sends,
// and one that listens. This file loads nothing, so that an agent without a door stays small.

import type { NodeAgent } from '@myelin/agent'
import type { DoorAgent } from '@myelin/door'
import type { LocalProgram } from '@myelin/fabric/local'
import type { MessagingMembers } from './program-members.ts'

export type SendingMembers = MessagingMembers & Pick<DoorAgent, 'mesh'>

export interface CommandPrograms {
  /** The program behind `sender`. */
  readonly program: LocalProgram
  readonly sender: SendingMembers
  readonly listener: SendingMembers
}

export const commandPrograms = new WeakMap<object, CommandPrograms>()

export function commandMembers(
  agent: NodeAgent,
  role: 'sender' | 'listener' = 'sender',
): SendingMembers {
  return commandPrograms.get(agent)?.[role] ?? agent
}
