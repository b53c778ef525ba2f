// Why a message from another member was refused.

import type { EnvelopeFault } from '@myelin/wire'

export type IntakeFault =
  | EnvelopeFault
  | 'author_rate'
  | 'author_refused'
  | 'message_rejected'
  | 'message_stale'
  | 'peer_rate'
  | 'topic_rate'
  | 'topic_unknown'
  | 'validators_busy'

/** The reason for a refusal. */
export type GossipFault = IntakeFault | 'gossip_malformed' | 'peer_refused'
