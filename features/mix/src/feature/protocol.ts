// The control protocol for mixes. Pure.

import { count, flag, optional, text } from '@myelin/base/check'
import {
  type MethodDeclarations,
  type MethodsOf,
  objectOf,
  shortText,
} from '@myelin/feature/methods'
import type { AgentId } from '@myelin/identity'
import type { MixStatus } from './agent-mix.ts'
import type { MixAuditResult } from './mix-audit.ts'
import type { MixState } from './mix-paths.ts'

/** More than a request through mixes can have. */
const payloadCharactersMax = 65_536

export const mixMethods = {
  'mix-audit': {
    describes: 'Checks the delays that another agent draws.',
    params: { agent: shortText },
    result: objectOf<MixAuditResult>(),
  },
  'mix-status': {
    describes: 'Lists the mixes. With `probes`, loops are sent through them first.',
    params: { probes: flag },
    result: objectOf<
      Omit<MixStatus, 'mixes'> & {
        readonly mixes: readonly (MixState & { readonly name: string })[]
      }
    >(),
  },
  'mix-request': {
    describes:
      'Asks a service of an agent that does not learn who asks. Payloads are in base64url.',
    params: {
      agent: shortText,
      service: shortText,
      payload: text(payloadCharactersMax),
      answerBytesMax: optional(count),
    },
    result: objectOf<{ readonly agent: AgentId; readonly payload: string }>(),
  },
} as const satisfies MethodDeclarations

export type MixMethods = MethodsOf<typeof mixMethods>
