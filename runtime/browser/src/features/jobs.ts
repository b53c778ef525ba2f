// Jobs for an agent in a page or an app: `myelin/browser/jobs`.

import { systemRandom as random } from '@myelin/base/system'
import { openPageJobs, type PageJobs } from '@myelin/jobs/page'
import { requireOneCopy } from '../errors.ts'
import type { TabFeature } from '../page-feature.ts'

/** Adds `agent.jobs`, which submits jobs to the agents that the page has joined or visits, and reads them. */
export const jobs: TabFeature<{ readonly jobs: PageJobs }> = {
  inEachTab: ({ members, services, clock, ends, ownFabric }) => {
    requireOneCopy(members.types)
    const running = openPageJobs({
      ...services,
      clock,
      random,
      keys: services,
      fabric: {
        id: members.id,
        connect: members.connect,
        stream: members.stream,
        // Only the tab that holds the home sees its sessions. The others do without reading ahead.
        isConnected: (peer) => ownFabric()?.isConnected(peer) ?? false,
        mayTrace: (peer) => ownFabric()?.mayTrace(peer) ?? false,
        sessionsWith: (peer) => ownFabric()?.sessionsWith(peer) ?? [],
        transferredBytes: (peer) => ownFabric()?.transferredBytes(peer) ?? 0,
      },
    })
    ends.push(running.close)
    return { jobs: running.jobs }
  },
}
