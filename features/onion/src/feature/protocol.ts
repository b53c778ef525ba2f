// The control protocol for onion routes. Pure.

import { flag } from '@myelin/base/check'
import {
  type MethodDeclarations,
  type MethodsOf,
  objectOf,
  shortText,
} from '@myelin/feature/methods'
import type { AgentId } from '@myelin/identity'
import type { PlaceCounts } from '../route-end.ts'

export interface ControlHiddenPeer {
  readonly agent: AgentId
  readonly name: string
  readonly isConnected: boolean
}

export const onionMethods = {
  'onion-hide': {
    describes: 'Sets whether a peer is reached only through onion routes.',
    params: { agent: shortText, isHidden: flag },
    result: objectOf<{ readonly agent: AgentId }>(),
  },
  'onion-status': {
    describes: 'Lists the peers that are reached through onion routes.',
    params: {},
    result: objectOf<{
      readonly peers: readonly ControlHiddenPeer[]
      /** Routes of others that lead through this agent. */
      readonly routes: number
      /** What it does for dark domains of others. Missing if none has asked. */
      readonly place?: PlaceCounts | undefined
    }>(),
  },
} as const satisfies MethodDeclarations

export type OnionMethods = MethodsOf<typeof onionMethods>
