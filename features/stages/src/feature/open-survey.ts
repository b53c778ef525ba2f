// The feature while it is open. It keeps nothing about peers, and has no health of its own.

import { type AllDuties, type FeatureHost, NodeError } from '@myelin/feature'
import { Survey } from '../survey.ts'

export function openSurvey(host: FeatureHost): Survey & AllDuties {
  return Object.assign(new Survey(host), {
    health: () => [],
    forgetPeer: async () => ({ ended: [], remaining: [], unchecked: [] }),
    end() {
      const message = 'to end a stage, stop its command or run "myelin share remove"'
      throw new NodeError('NODE_FEATURE', message, { kind: 'usage' })
    },
  })
}
