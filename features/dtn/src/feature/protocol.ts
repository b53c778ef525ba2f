// The control protocol for bundles. Pure.

import { optional, text } from '@myelin/base/check'
import {
  anyBytes,
  controlTextBytesMax,
  type MethodDeclarations,
  type MethodsOf,
  milliseconds,
  objectOf,
  option,
  shortText,
  timeLimit,
} from '@myelin/feature/methods'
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

/**
 * Longest lifetime of a bundle that an operator sends: 30 days in ms, which is also the longest
 * time that nodes keep one.
 */
const bundleLifetimeMsMax = 30 * 24 * 3_600_000

const timeoutMs = timeLimit

export const bundleMethods = {
  bundles: {
    describes: 'Lists the stored bundles, and the neighbours of this node.',
    params: {},
    result: objectOf<{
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
    }>(),
  },
  'bundle-send': {
    describes: 'Sends a bundle. `to` is an endpoint, or the id or name of an agent.',
    params: {
      to: shortText,
      payload: anyBytes,
      lifetimeMs: optional(milliseconds(bundleLifetimeMsMax)),
      isReported: option,
    },
    result: objectOf<{ readonly id: string; readonly destination: string }>(),
  },
  'bundle-show': {
    describes: 'Returns a stored bundle. `bytes` is all of it.',
    params: { id: text(2 * controlTextBytesMax) },
    result: objectOf<{ readonly bundle: ControlBundle; readonly bytes: Uint8Array }>(),
  },
  'bundle-receive': {
    describes: 'Takes the oldest bundle for an endpoint of this node, or waits for one.',
    params: { service: optional(shortText), timeoutMs },
    result: objectOf<{
      readonly id: string
      readonly source: string
      readonly payload: Uint8Array
    }>(),
  },
} as const satisfies MethodDeclarations

export type BundleMethods = MethodsOf<typeof bundleMethods>
