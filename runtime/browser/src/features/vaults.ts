// Vaults for an agent in a page or an app: `myelin/browser/vaults`.

import type { AgentVaults } from '@myelin/vault/feature'
import { openPageVaults } from '@myelin/vault/page'
import type { Records } from '../home/records.ts'
import type { PageFeature } from '../page-feature.ts'
import { featureHost } from './feature-host.ts'
import { recordsOf } from './home-records.ts'

/** Adds `agent.vault`, as an agent of Node.js has it. */
export const vaults: PageFeature<{ readonly vault: AgentVaults }> = async (parts) => {
  const records = recordsOf(parts.home)
  const vault = await openPageVaults(featureHost(parts), records && withinShare(records))
  parts.ends.push(() => vault.close())
  return { vault }
}

/** A vault stores nothing after a write that was refused. Deleting is always possible. */
function withinShare(records: Records): Records {
  return {
    read: (prefix) => records.read(prefix),
    write: (changes) => {
      let bytes = 0
      for (const value of changes.values()) bytes += value?.length ?? 0
      const shortage = bytes === 0 ? undefined : records.shortageOf?.('vaults', bytes)
      return shortage === undefined ? records.write(changes) : Promise.reject(shortage)
    },
  }
}
