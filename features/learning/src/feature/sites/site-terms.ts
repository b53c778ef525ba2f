// What the owner of a site has decided. Pure.

import {
  anyText,
  between,
  type Checked,
  flag,
  listOf,
  mapOf,
  oneOf,
  optional,
  record,
  text,
  where,
  whole,
} from '@myelin/base/check'
import { sitesMax } from './limits.ts'
import { agentIdCheck } from './protocol.ts'

const path = text(4096)

export const termsCheck = record({
  /** The working directory of programs. */
  data: path,
  /** Over all experiments. */
  budget: optional(
    record({
      epsilon: where(between(0, Number.MAX_VALUE), (value) => value > 0),
      per: oneOf('site', 'example'),
      delta: optional(where(between(0, 1), (value) => value > 0 && value < 1)),
    }),
  ),
  isPrivate: flag,
  fellows: listOf(agentIdCheck, sitesMax),
})

/** How Python is started. It inherits no variable from the agent. */
export const launchCheck = record({
  python: path,
  environment: mapOf(anyText, 1024),
  /** The words that start `myelin`, which adds masks and noise. */
  command: listOf(path, 64),
  umask: optional(whole(0, 0o777)),
  priority: optional(whole(-20, 19)),
})

export type SiteTerms = Checked<typeof termsCheck>
export type Launch = Checked<typeof launchCheck>
