// The agent of a program in C, with its groups and vaults, and the parts that its door needs.

import type { Logger } from '@myelin/base'
import type { BrowserAgent } from '@myelin/browser'
import type { Embedded } from '@myelin/browser/embedded'
import { groups } from '@myelin/browser/groups'
import { vaults } from '@myelin/browser/vaults'
import type { AnyFeature } from '@myelin/feature'
import { doorOperations } from '../../../features/groups/src/feature/door-operations.ts'
import type { NarrowedAgentParts } from '../../../packages/door/src/serving/narrowed-agent.ts'
import { JoinedNames } from './joined-names.ts'
import type { Native } from './native.ts'

export interface AppAgent {
  readonly agent: BrowserAgent & { readonly groups: object; readonly vault: object }
  readonly names: JoinedNames
  readonly runner: NarrowedAgentParts['runner']
}

/** The only feature with operations of its own at the door. */
const groupsAtDoor: AnyFeature = { name: 'groups', doorOperations }

export async function openAppAgent(
  myelin: Embedded,
  { home, name }: Native,
  logger: Logger,
): Promise<AppAgent> {
  const agent = await myelin.createAgent({
    ...(home !== undefined && { home }),
    ...(name !== undefined && { name }),
    logger,
    features: [groups, vaults, JoinedNames.feature],
  })
  const runner = { features: [groupsAtDoor], open: async () => agent.groups }
  return { agent, names: agent.names, runner }
}
