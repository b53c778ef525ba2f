// The implementation of the methods in methods.ts. Every daemon loads their declarations, but only one
// that is asked loads the rest.

import { controlOf } from '@myelin/feature/methods'
import { type ShareMethods, shareMethods } from './methods.ts'
import type { ShareCall } from './share-call.ts'

export type { ShareMethods }

const lateCall = (method: keyof ShareMethods) => async (params: never, call: ShareCall) =>
  await (await import('./control-calls.ts')).shareCalls[method](params, call)

export const shareControl = controlOf<typeof shareMethods, ShareCall>(
  shareMethods,
  Object.fromEntries(
    Object.keys(shareMethods).map((method) => [method, lateCall(method as keyof ShareMethods)]),
  ) as never,
)
