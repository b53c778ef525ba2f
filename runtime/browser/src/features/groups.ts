// End-to-end encrypted groups for an agent in a page or an app: `myelin/browser/groups`.

import { type AgentGroups, openPageGroups } from '@myelin/groups/page'
import type { PageFeature } from '../page-feature.ts'
import { featureHost } from './feature-host.ts'
import { recordsOf } from './home-records.ts'

const prefix = 'groups/'

/** Adds `agent.groups`, as an agent of Node.js has it. */
export const groups: PageFeature<{ readonly groups: AgentGroups }> = async (parts) => {
  const records = recordsOf(parts.home)
  let isOpen = false
  const running = await openPageGroups(
    featureHost(parts),
    records && {
      read: async (start) =>
        (await records.read(prefix + start)).map(([key, value]) => [
          key.slice(prefix.length),
          value,
        ]),
      write: (changes) =>
        records
          .write(new Map([...changes].map(([key, value]) => [prefix + key, value])))
          .catch((error) => {
            // Groups tidy up while they open, which must not fail on a full disk. No frame can leave
            // before these changes are stored, because mail is in the same records.
            if (isOpen || records.watchRecovery === undefined) throw error
          }),
      // While there is one, frames wait in the inbox, whose quota then holds their senders back.
      get failure() {
        return records.failure ?? records.shortageOf?.('groups', 0)
      },
      ...(records.watchRecovery && { watchRecovery: records.watchRecovery.bind(records) }),
    },
  )
  isOpen = true
  parts.ends.push(() => running.close())
  return { groups: running }
}
