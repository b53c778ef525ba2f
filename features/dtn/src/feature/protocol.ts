// The control protocol for bundles. Pure.

import {
  controlTextBytesMax,
  controlTimeoutMsMax,
  type MethodSchemas,
  millisecondsCheck,
  payloadCheck,
} from '@myelin/feature'
import { checks } from '@myelin/wire'
import type { HeardAgent } from './radios/agent-radio.ts'

/** A bundle that is stored here. */
export interface ControlBundle {
  readonly id: string
  readonly source: string
  readonly destination: string
  readonly bytes: number
  /** The node that it came from. */
  readonly from: string
  readonly copies: number
  readonly arrivedMs: number
  readonly expiresMs: number
}

export interface BundleMethods {
  bundles: {
    params: Record<never, never>
    result: {
      readonly node: string
      readonly addresses: readonly string[]
      readonly neighbours: readonly string[]
      readonly counts: Readonly<Record<string, number>>
      readonly bundles: readonly ControlBundle[]
      /** Only if the agent has a radio. */
      readonly radio?: {
        readonly heard: readonly HeardAgent[]
        readonly counts: Readonly<Record<string, number>>
      }
    }
  }
  'bundle-send': {
    /** `to` is an endpoint, or the id or name of an agent. `payload` is in base64url. */
    params: {
      readonly to: string
      readonly payload: string
      readonly lifetimeMs?: number
      readonly isReported?: boolean
    }
    result: { readonly id: string; readonly destination: string }
  }
  'bundle-show': {
    params: { readonly id: string }
    /** `bytes` is the whole bundle in base64url. */
    result: { readonly bundle: ControlBundle; readonly bytes: string }
  }
  'bundle-receive': {
    /** Takes the oldest bundle for an endpoint of this node, or waits for one. */
    params: { readonly service?: string; readonly timeoutMs?: number }
    result: { readonly id: string; readonly source: string; readonly payload: string }
  }
}

/**
 * Longest lifetime of a bundle that an operator sends: 30 days in ms, which is also the longest
 * time that nodes keep one.
 */
const bundleLifetimeMsMax = 30 * 24 * 3_600_000

const { flag, optional } = checks
const text = checks.text(controlTextBytesMax)
const timeoutMs = optional(millisecondsCheck(controlTimeoutMsMax))

export const bundleSchemas: MethodSchemas<BundleMethods> = {
  bundles: {},
  'bundle-send': {
    to: text,
    payload: payloadCheck,
    lifetimeMs: optional(millisecondsCheck(bundleLifetimeMsMax)),
    isReported: optional(flag),
  },
  'bundle-show': { id: checks.text(2 * controlTextBytesMax) },
  'bundle-receive': { service: optional(text), timeoutMs },
}
