import { join } from 'node:path'
import type { AgentHost } from './command-host.ts'

/** The home of the agent that carries the assistants of this user on this machine. */
export function hostHome(host: Pick<AgentHost, 'userFolder'>): string {
  return join(host.userFolder(), 'agents', 'host')
}
