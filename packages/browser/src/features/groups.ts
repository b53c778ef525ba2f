// End-to-end encrypted groups for an agent in a page or an app: the module browser-groups.mjs.

import { type AgentGroups, openPageGroups } from '@myelin/groups/page'
import type { PageFeature } from '../create-agent.ts'
import { featureHost } from './feature-host.ts'
import { recordsOf } from './home-records.ts'

const prefix = 'groups/'

/** Adds `agent.groups`, as an agent of Node.js has it. */
export const groups: PageFeature<{ readonly groups: AgentGroups }> = async (parts) => {
  const records = recordsOf(parts.home)
  const running = await openPageGroups(
    featureHost(parts),
    records && {
      read: async (start) =>
        (await records.read(prefix + start)).map(([key, value]) => [
          key.slice(prefix.length),
          value,
        ]),
      write: (changes) =>
        records.write(new Map([...changes].map(([key, value]) => [prefix + key, value]))),
    },
  )
  parts.ends.push(() => running.close())
  return { groups: running }
}
