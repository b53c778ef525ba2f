// What the features of an agent share: its fabric, and what this process keeps for it. A feature picks the few members that it
// uses, so that none knows the whole agent.

import type { AgentAccess, AgentCertificates } from '@myelin/admission'
import type { Metrics } from '@myelin/base'
import type { Fabric, TopicMemory } from '@myelin/fabric'
import type { RunningMesh } from '@myelin/feature'
import type { SecurityLog } from '@myelin/guard'
import type { PeerMemory } from '@myelin/home'
import type { PeerRecord, TrustStore } from '@myelin/identity'
import type { Configuration } from './configuration/config-settings.ts'
import type { Contacts } from './health/contacts.ts'
import type { SettingEffects } from './health/setting-effects.ts'

/** A symbol, because features of programs may add members of any free name. */
export const topicRecords: unique symbol = Symbol('topicRecords')
export const publicRecord: unique symbol = Symbol('publicRecord')
export const settingEffects: unique symbol = Symbol('settingEffects')

export interface AgentCore {
  readonly fabric: Fabric
  /** The mesh as features use it, which never reaches the programs of this agent. */
  readonly runningMesh: RunningMesh | undefined
  readonly configuration: Configuration
  readonly trust: TrustStore
  readonly security: {
    readonly access: AgentAccess
    readonly certificates: AgentCertificates
    readonly log: SecurityLog
    /** What the agent says of itself, signed. */
    record(): PeerRecord
  }
  readonly metrics: Metrics
  /** Where peers were when the agent last talked to them. */
  readonly peerMemory: PeerMemory
  /** What the agent knows of its peers' topics. */
  readonly [topicRecords]: TopicMemory
  readonly contacts: Contacts
  /** Undefined for an agent in a dark domain, which refuses the settings that it cannot have. */
  readonly [settingEffects]?: SettingEffects | undefined
  readonly homeWatch: { refresh(): void }
  /** The record that strangers may read. It has no code of a web site. */
  [publicRecord](): PeerRecord
}

/** Every agent has these parts, but they are no part of its public type. */
export function coreOf(agent: Pick<AgentCore, 'configuration' | 'trust'>): AgentCore {
  return agent as AgentCore
}
