// The control protocol for onion routes. Pure.

import type { MethodSchemas } from '@myelin/feature'
import { controlTextBytesMax } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { checks } from '@myelin/wire'
import type { PlaceCounts } from '../route-end.ts'

export interface ControlHiddenPeer {
  readonly agent: AgentId
  readonly name: string
  readonly isConnected: boolean
}

export interface OnionMethods {
  'onion-hide': {
    params: { readonly agent: string; readonly isHidden: boolean }
    result: { readonly agent: AgentId }
  }
  'onion-status': {
    params: Record<never, never>
    result: {
      readonly peers: readonly ControlHiddenPeer[]
      /** Routes of others that lead through this agent. */
      readonly routes: number
      /** What it does for dark domains of others. Missing if none has asked. */
      readonly place?: PlaceCounts | undefined
    }
  }
}

export const onionSchemas: MethodSchemas<OnionMethods> = {
  'onion-hide': { agent: checks.text(controlTextBytesMax), isHidden: checks.flag },
  'onion-status': {},
}
