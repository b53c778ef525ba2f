// The key of the mesh, when a machine joins the mesh of another one with "myelin connect".

import type { AssistantsCommandHost } from '../client/command-host.ts'
import { hostHome } from '../client/host-home.ts'

/**
 * Saves the key, and stops the agent of this machine if it runs with another one. The MCP servers of
 * running sessions start it again.
 */
export async function useMeshKey(host: AssistantsCommandHost, text: string): Promise<void> {
  if (await host.useMeshKey(text)) await host.stopAgent(hostHome(host))
}
