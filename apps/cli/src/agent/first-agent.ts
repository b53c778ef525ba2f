// Creates the first agent of a user who has a mesh key, for a command that calls a peer. The agent
// has no name of its own until `myelin up --mesh --name` gives it one.

import { existsSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { markUnnamed, meshKeyPath, userAgents } from '@myelin/node'
import { openHome, withoutDiscovery } from './agent-control.ts'
import { type AgentRequest, namedHome } from './agent-home.ts'
import { loadMeshSettings } from './mesh-agent.ts'

const firstName = 'agent-1'
/** How long, in steps of 100 ms, a command waits for another one that is creating the agent. */
const looksMax = 100

/** Does nothing if the command has an agent already, or the user has no mesh. */
export async function createFirstAgent(request: AgentRequest): Promise<void> {
  if (!existsSync(meshKeyPath(undefined)) || (await namedHome(request)) !== undefined) return
  const options = { ...request.options, mesh: true, 'mesh-key': undefined }
  for (let looks = 1; userAgents().length === 0; looks += 1)
    try {
      const settings = await loadMeshSettings({ ...request, options, flags: { name: firstName } })
      await markUnnamed(settings.home)
      await using _created = await openHome(withoutDiscovery(settings))
    } catch (error) {
      if (Object(error).code !== 'NODE_DAEMON_RUNS' || looks === looksMax) throw error
      await delay(100)
    }
}
