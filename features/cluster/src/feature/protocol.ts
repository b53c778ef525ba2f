// The methods of clusters that only commands call. Values are base64url. Pure.

import { about, anyText, count, listOf, optional, record } from '@myelin/base/check'
import {
  base64url,
  controlTimeoutMsMax,
  type MethodDeclarations,
  type MethodsOf,
  milliseconds,
  objectOf,
  option,
  shortText,
  timeLimit,
} from '@myelin/feature/methods'
import type { ClusterChange } from '../watch/change-feed.ts'
import { ballot, clusterDoorMethods, condition, level, written } from './door-protocol.ts'

export interface ControlClusterChange extends Omit<ClusterChange, 'value'> {
  readonly value?: string
}

const key = shortText
const prefix = optional(shortText)

export const clusterMethods = {
  ...clusterDoorMethods,
  'cluster-put': {
    describes: 'Stores a value. Without one, it deletes the key.',
    params: { key, value: optional(base64url), if: condition },
    result: written,
  },
  'cluster-get': {
    describes: 'Reads a value.',
    params: { key },
    result: record({ value: optional(base64url), revision: count }),
  },
  'cluster-list': {
    describes: 'Lists the keys with a prefix.',
    params: { prefix },
    result: record({ keys: listOf(anyText) }),
  },
  'cluster-changes': {
    describes:
      'Waits for changes. A connection has one reader: a call with `isNext` continues it, and any other begins a new one.',
    params: {
      prefix,
      after: optional(shortText),
      isReset: about('It stands for the empty cursor.', option),
      isNext: option,
      timeoutMs: milliseconds(controlTimeoutMsMax),
    },
    result: objectOf<{ readonly changes: readonly ControlClusterChange[] }>(),
  },
  'cluster-propose': {
    describes: 'Asks all members for a decision, by default with the protocol of the cluster.',
    params: { topic: shortText, value: base64url, forMs: timeLimit, level: optional(level) },
    result: record({ ...ballot, level }),
  },
} as const satisfies MethodDeclarations

export type ClusterMethods = MethodsOf<typeof clusterMethods>
