// All scenarios, in the order in which they run.

import { bundlesScenario } from './bundles.ts'
import { coordinationScenario } from './coordination.ts'
import { coordinatorScenario } from './coordinator.ts'
import { crowdScenario } from './crowd/crowd.ts'
import { dagScenario } from './dag.ts'
import { deliveryScenario } from './delivery.ts'
import { gossipScenario } from './gossip.ts'
import { groupAbsencesScenario } from './group-absences.ts'
import { groupsScenario } from './groups.ts'
import { jobsScenario } from './jobs.ts'
import { joiningScenario } from './joining.ts'
import { mailboxScenario } from './mailbox.ts'
import { membershipScenario } from './membership.ts'
import { pbftScenario } from './pbft.ts'
import { raftScenario } from './raft.ts'
import { replicaScenario } from './replica.ts'
import type { Scenario } from './scenario.ts'
import { sessionScenario } from './session.ts'
import { swarmScenario } from './swarm.ts'
import { vaultScenario } from './vault.ts'
import { vaultHistoriesScenario } from './vault-histories.ts'
import { vaultWorkScenario } from './vault-work.ts'
import { workflowsScenario } from './workflows.ts'

export const scenarios: readonly Scenario[] = [
  sessionScenario,
  deliveryScenario,
  mailboxScenario,
  groupsScenario,
  groupAbsencesScenario,
  bundlesScenario,
  jobsScenario,
  workflowsScenario,
  coordinatorScenario,
  swarmScenario,
  crowdScenario,
  joiningScenario,
  membershipScenario,
  gossipScenario,
  raftScenario,
  replicaScenario,
  pbftScenario,
  coordinationScenario,
  dagScenario,
  vaultScenario,
  vaultHistoriesScenario,
  vaultWorkScenario,
]
