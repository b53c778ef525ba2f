// The control protocol for mixes. Pure.

import { controlTextBytesMax, type MethodSchemas } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { checks } from '@myelin/wire'
import type { MixStatus } from './agent-mix.ts'
import type { MixAuditResult } from './mix-audit.ts'
import type { MixState } from './mix-paths.ts'

/** More than a request through mixes can have. */
const payloadCharactersMax = 65_536

export interface MixMethods {
  /** Checks the delays that another agent draws. */
  'mix-audit': { params: { readonly agent: string }; result: MixAuditResult }
  /** With `probes`, loops are sent through the mixes first. */
  'mix-status': {
    params: { readonly probes: boolean }
    result: Omit<MixStatus, 'mixes'> & {
      readonly mixes: readonly (MixState & { readonly name: string })[]
    }
  }
  /** Asks a service of an agent that does not learn who asks. Payloads are in base64url. */
  'mix-request': {
    params: {
      readonly agent: string
      readonly service: string
      readonly payload: string
      readonly answerBytesMax?: number
    }
    result: { readonly agent: AgentId; readonly payload: string }
  }
}

export const mixSchemas: MethodSchemas<MixMethods> = {
  'mix-audit': { agent: checks.text(controlTextBytesMax) },
  'mix-status': { probes: checks.flag },
  'mix-request': {
    agent: checks.text(controlTextBytesMax),
    service: checks.text(controlTextBytesMax),
    payload: checks.text(payloadCharactersMax),
    answerBytesMax: checks.optional(checks.count),
  },
}
