// What all doors of an agent, its hosting program and its commands share.

import type { AgentCore } from '@myelin/agent'
import { SharedTypes } from '@myelin/door'
import { LocalPrograms } from '@myelin/fabric/local'
import { commandPrograms } from './command-programs.ts'
import { membersOf } from './program-members.ts'

export interface AgentPrograms {
  readonly programs: LocalPrograms
  readonly shared: SharedTypes
}

const byAgent = new WeakMap<object, AgentPrograms>()

export function programsOf(agent: AgentCore): AgentPrograms {
  const known = byAgent.get(agent)
  if (known !== undefined) return known
  const { fabric } = agent
  // The span of a handler is recorded by the program that runs it.
  const shared = new SharedTypes({ handle: fabric.handle.bind(fabric), mail: fabric.mail })
  const programs = new LocalPrograms(fabric, shared)
  const made = { programs, shared }
  byAgent.set(agent, made)
  const program = programs.add()
  const [sender, listener] = [membersOf(agent, program), membersOf(agent, programs.add())]
  commandPrograms.set(agent, { program, sender, listener })
  fabric.closeSignal.addEventListener('abort', () => void program.close())
  return made
}
