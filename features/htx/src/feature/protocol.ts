// The control protocol for the ticket keys of an agent behind a web site. Pure.

import { count, optional } from '@myelin/base/check'
import {
  type MethodDeclarations,
  type MethodsOf,
  objectOf,
  shortText,
} from '@myelin/feature/methods'
import type { HtxKey } from './htx-keys.ts'

const name = shortText
const amount = optional(count)

export const htxMethods = {
  'htx-keys': {
    describes: 'Lists the ticket keys.',
    params: {},
    result: objectOf<{ readonly keys: readonly HtxKey[]; readonly held?: readonly string[] }>(),
  },
  'htx-issue': {
    describes: 'Creates a ticket key.',
    params: { name, lifetimeMs: amount, workBits: amount },
    result: objectOf<HtxKey>(),
  },
  'htx-rotate': {
    describes: 'Replaces the ticket key in the addresses of the agent.',
    params: { graceMs: amount },
    result: objectOf<HtxKey>(),
  },
  'htx-revoke': {
    describes: 'Revokes a ticket key.',
    params: { name },
    result: objectOf<HtxKey>(),
  },
  'htx-confirm': {
    describes: 'Makes a ticket key that a restore holds back valid again.',
    params: { name },
    result: objectOf<{ readonly keys: readonly HtxKey[] }>(),
  },
} as const satisfies MethodDeclarations

export type HtxMethods = MethodsOf<typeof htxMethods>
