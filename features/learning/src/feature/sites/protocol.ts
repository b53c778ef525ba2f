// What a site and its coordinator say to each other (docs/reference/standing-sites.md#protocol). The site
// makes every request, so it needs no open port, and an agent that it has not joined can offer it nothing. Pure.

import { parseBoundedJson, utf8Decode, utf8Encode } from '@myelin/base'
import {
  anyText,
  type Check,
  type Checked,
  either,
  flag,
  listOf,
  matching,
  oneOf,
  openRecord,
  optional,
  text,
  where,
} from '@myelin/base/check'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { detailLengthMax, experimentsMax } from './limits.ts'
import { programCheck, programDigest, programName } from './program.ts'

export const agentIdCheck = where(
  anyText,
  (id) => parseAgentId(id).ok,
  'an agent id',
) as Check<AgentId>
export const runId = matching(/^[0-9a-f]{32}$/)
export const tokenCheck = text(32_768)

/** After these, a site does nothing more for that run of the experiment. */
export const lastStates = ['refused', 'failed', 'finished', 'stopped'] as const

const reportCheck = openRecord({
  run: runId,
  state: oneOf(
    'approval',
    'rejected',
    'busy',
    'ready',
    'joining',
    'running',
    'restarting',
    ...lastStates,
  ),
  detail: optional(text(4 * detailLengthMax)),
})

const offerCheck = openRecord({
  /** The agent that runs the training. It stays the same when that resumes. */
  trainer: agentIdCheck,
  /** New for each start of the command. */
  run: runId,
  name: programName,
  digest: programDigest,
  /** Present once enough sites are ready. */
  token: optional(tokenCheck),
  isOver: flag,
})

export const requestCheck = either(
  openRecord({
    action: oneOf('poll'),
    /** The `version` of the last answer. */
    known: optional(text(64)),
    reports: listOf(reportCheck, 2 * experimentsMax),
  }),
  openRecord({ action: oneOf('program'), run: runId }),
)
export const offersCheck = openRecord({
  version: text(64),
  offers: listOf(offerCheck, 2 * experimentsMax),
})
export const programAnswerCheck = openRecord({ program: optional(programCheck) })

export type Report = Checked<typeof reportCheck>
export type Progress = Omit<Report, 'run'>
export type Offer = Checked<typeof offerCheck>
export type SiteRequest = Checked<typeof requestCheck>

export function encodeJson(value: object): Uint8Array {
  return utf8Encode(JSON.stringify(value))
}

/** Undefined if the bytes are anything else. */
export function decodeJson<Value>(check: Check<Value>, bytes: unknown): Value | undefined {
  const parsed = parseBoundedJson((bytes instanceof Uint8Array && utf8Decode(bytes)) || '')
  return parsed.ok && check.accepts(parsed.value) ? parsed.value : undefined
}

export function detailOf(words: string): string {
  return words.slice(0, detailLengthMax).replace(/\p{C}+/gu, ' ') || 'no reason is known'
}

export const removedDetail = 'it was removed'

export function isReady(state: string): boolean {
  return state === 'ready' || state === 'joining' || state === 'running'
}
