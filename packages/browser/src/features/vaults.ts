// Vaults for an agent in a page or an app: the module browser-vaults.mjs.

import type { AgentVaults } from '@myelin/vault/feature'
import { openPageVaults } from '@myelin/vault/page'
import type { PageFeature } from '../create-agent.ts'
import { featureHost } from './feature-host.ts'
import { recordsOf } from './home-records.ts'

/** Adds `agent.vault`, as an agent of Node.js has it. */
export const vaults: PageFeature<{ readonly vault: AgentVaults }> = async (parts) => {
  const vault = await openPageVaults(featureHost(parts), recordsOf(parts.home))
  parts.ends.push(() => vault.close())
  return { vault }
}
