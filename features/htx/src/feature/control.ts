// The implementation of the control methods for the ticket keys of an agent behind a web site.

import { type FeatureCall, withOpen } from '@myelin/feature'
import { controlOf } from '@myelin/feature/methods'
import type { OpenHtx } from './agent-htx.ts'
import { type HtxMethods, htxMethods } from './protocol.ts'

type Call = Pick<FeatureCall<OpenHtx>, 'slot'>

export const htxControl = controlOf<typeof htxMethods, Call>(
  htxMethods,
  withOpen<HtxMethods, OpenHtx, Call>({
    'htx-keys': async (_params, { running }) => {
      const keys = await running.keys()
      const held = running.heldNames()
      return { keys, ...(held.length > 0 && { held }) }
    },
    'htx-confirm': async ({ name }, { running }) => ({ keys: await running.confirm(name) }),
    'htx-issue': ({ name, ...options }, { running }) => running.issue(name, options),
    'htx-rotate': (options, { running }) => running.rotate(options),
    'htx-revoke': ({ name }, { running }) => running.revoke(name),
  }),
)
