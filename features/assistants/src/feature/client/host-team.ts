// Reaches the team at the agent of this machine.

import { existsSync } from 'node:fs'
import { CliError, type MethodTypes } from '@myelin/command'
import type { AssistantMethods } from '../control/assistant-protocol.ts'
import type { TeamMethods } from '../control/team-protocol.ts'
import type { AgentConnection, AgentHost } from './command-host.ts'
import { connectHost, type HostRequest } from './host-agent.ts'
import { hostHome } from './host-home.ts'

type Methods = AssistantMethods & TeamMethods

export type TeamConnection = AgentConnection<Methods>

/** For commands that only look or remove, and must not make an agent that the user never asked for. */
export function requireHost(host: AgentHost, environment: HostRequest['environment']): void {
  if (environment.MYELIN_HOME || existsSync(hostHome(host))) return
  throw new CliError(
    'CLI_HOME',
    'this machine has no team yet; begin with: myelin connect --invite',
  )
}

/** Starts the agent if necessary. */
export async function connectTeam<More extends MethodTypes<More> = Record<never, never>>(
  host: AgentHost,
  environment: HostRequest['environment'],
): Promise<TeamConnection & AgentConnection<More>> {
  const control = await connectHost<Methods>(host, { home: undefined, environment })
  return control as TeamConnection & AgentConnection<More>
}
