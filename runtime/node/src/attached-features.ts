// What features add to an attached agent. A program that attaches loads this, and none of their declarations.

import { attachedClaims } from '@myelin/claims/attached'
import { attachedCluster } from '@myelin/cluster/attached'
import type { ProgramDoor } from '@myelin/feature'
import { attachedGroups } from '@myelin/groups/attached'
import { attachedJobs } from '@myelin/jobs/attached'
import { attachedTopics } from '@myelin/topics/attached'
import { attachedVaults } from '@myelin/vault/attached'

export interface AttachedFeatures {
  readonly claims: ReturnType<typeof attachedClaims>
  readonly cluster: ReturnType<typeof attachedCluster>
  readonly groups: ReturnType<typeof attachedGroups>
  readonly jobs: ReturnType<typeof attachedJobs>
  readonly topics: ReturnType<typeof attachedTopics>
  readonly vault: ReturnType<typeof attachedVaults>
}

export function attachedFeatures(door: ProgramDoor<never>): AttachedFeatures {
  return {
    claims: attachedClaims(door),
    cluster: attachedCluster(door),
    groups: attachedGroups(door),
    jobs: attachedJobs(door),
    topics: attachedTopics(door),
    vault: attachedVaults(door),
  }
}
