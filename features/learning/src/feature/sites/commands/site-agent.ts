// How the commands of a site reach its agent, whether that runs or not.

import {
  type AgentCalls,
  type AgentChoice,
  type CommandHost,
  isTooOld,
  usageError,
} from '@myelin/command'
import type { SiteMethods } from '../methods.ts'

export type SiteAgent = AgentCalls<SiteMethods>

export function openSite(host: CommandHost, choice: AgentChoice): Promise<SiteAgent> {
  return host.openAgent<SiteMethods>(choice)
}

/** For the first call of a command. */
export async function orTooOld<Value>(answer: Promise<Value>): Promise<Value> {
  try {
    return await answer
  } catch (error) {
    if (!isTooOld(error)) throw error
    throw usageError(
      'the running agent is too old for standing sites; restart it with this version',
    )
  }
}
