// The groups of an agent in a page or an app, which has neither files nor certificates.

import type { FeatureHost } from '@myelin/feature'
import type { GroupStore } from '../ports.ts'
import { memoryGroupStore } from '../storage/memory-store.ts'
import { openGroups, type RunningGroups } from './agent-groups.ts'
import { handleFrames } from './frame-intake.ts'

export type { AgentGroups } from './agent-groups.ts'

const certificates = { credentials: undefined, settings: { admission: 'ignore' }, peers: undefined }

/** Opens the groups, and hands them their frames. Without a store, they end with the agent. */
export async function openPageGroups(
  given: FeatureHost,
  store: GroupStore = memoryGroupStore(),
): Promise<RunningGroups> {
  const host = { ...given, core: { certificates } }
  const life = { closing: new AbortController(), isEnded: false }
  const running = await openGroups(host, life, async () => store)
  const open = async () => running
  handleFrames(host, { running, open, openIfUsed: open }, life)
  return running
}
