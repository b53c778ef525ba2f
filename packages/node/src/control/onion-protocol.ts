// The control protocol for onion routes and mixes. Pure.

import type { AgentId } from '@myelin/identity'
import type { PlaceCounts } from '@myelin/privacy/dark'
import { checks, type Schema } from '@myelin/wire'
import type { MixAuditResult } from '../privacy/mix/mix-audit.ts'
import { controlTextBytesMax } from './limits.ts'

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
  /** Checks the delays that another agent draws. */
  'mix-audit': { params: { readonly agent: string }; result: MixAuditResult }
}

export const onionSchemas: {
  readonly [Method in keyof OnionMethods]: Schema<OnionMethods[Method]['params']>
} = {
  'onion-hide': { agent: checks.text(controlTextBytesMax), isHidden: checks.flag },
  'onion-status': {},
  'mix-audit': { agent: checks.text(controlTextBytesMax) },
}
