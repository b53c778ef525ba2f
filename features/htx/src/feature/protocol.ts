// The control protocol for the ticket keys of an agent behind a web site. Pure.

import { controlTextBytesMax } from '@myelin/feature'
import { checks, type Schema } from '@myelin/wire'
import type { HtxKey, HtxKeyOptions } from './htx-keys.ts'

export interface HtxMethods {
  'htx-keys': {
    params: Record<never, never>
    /** `held` names the keys that a restore holds back, if there are any. */
    result: { readonly keys: readonly HtxKey[]; readonly held?: readonly string[] }
  }
  'htx-confirm': { params: { readonly name: string }; result: { readonly keys: readonly HtxKey[] } }
  'htx-issue': { params: HtxKeyOptions & { readonly name: string }; result: HtxKey }
  'htx-rotate': { params: { readonly graceMs?: number | undefined }; result: HtxKey }
  'htx-revoke': { params: { readonly name: string }; result: HtxKey }
}

const name = checks.text(controlTextBytesMax)
const amount = checks.optional(checks.count)

export const htxSchemas: {
  readonly [Method in keyof HtxMethods]: Schema<HtxMethods[Method]['params']>
} = {
  'htx-keys': {},
  'htx-issue': { name, lifetimeMs: amount, workBits: amount },
  'htx-rotate': { graceMs: amount },
  'htx-revoke': { name },
  'htx-confirm': { name },
}
