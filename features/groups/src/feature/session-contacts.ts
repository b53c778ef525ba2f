// Tells the groups when a session with a peer opens, so that a member learns what it has missed.

import { describeError } from '@myelin/base'
import type { FeatureHost } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { Groups } from '../groups.ts'

export function watchSessions(
  { fabric, logger }: Pick<FeatureHost, 'fabric' | 'logger'>,
  groups: Groups,
): Disposable {
  const contact = (agent: AgentId): void => {
    groups.contact(agent).catch((error) => {
      logger.log('debug', 'group-frame-lost', { agent, reason: describeError(error) })
    })
  }
  for (const { agent } of fabric.peers()) contact(agent)
  return fabric.watchPeers((event) => {
    if (event.kind === 'connected') contact(event.peer.agent)
  })
}
