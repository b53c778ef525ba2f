// How the commands of a site reach its agent, whether that runs or not.

import type { AgentCalls, AgentChoice, CommandHost } from '@myelin/command'
import type { SiteMethods } from '../methods.ts'

export type SiteAgent = AgentCalls<SiteMethods>

export function openSite(host: CommandHost, choice: AgentChoice): Promise<SiteAgent> {
  return host.openAgent<SiteMethods>(choice)
}
