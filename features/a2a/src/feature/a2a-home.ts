// Finds the home that holds the tasks and tokens of the A2A server.

import { type AgentHost, type HostRequest, hostHome } from '@myelin/assistants/client'

/** The home whose agent is used: the named one, or that of this machine. */
export function a2aHome(host: AgentHost, { home, environment }: HostRequest): string {
  return home ?? (environment.MYELIN_HOME || hostHome(host))
}
