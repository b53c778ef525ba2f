// What members send each other: JSON in requests of one message type, inside their sessions.

import type { Grounds, MemberNews } from '@myelin/authority/members'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { revocationReasons } from '@myelin/identity/x509'
import { type Check, checks } from '@myelin/wire'
import { agentId, base64, byKind, hash, label, matching, parsed, shape, within } from './forms.ts'
import { callBytesMax, keysMax, membersMax, requestBytesMax, rootRevocationsMax } from './limits.ts'
import { insist, Refusal } from './refusal.ts'

export interface Deal {
  readonly points: readonly string[]
  readonly proof: string
}

export interface Commitment {
  readonly member: number
  readonly hiding: string
  readonly binding: string
}

/** Each call with its fields and its answer. `round` is a random id that the founder chooses. */
interface Calls {
  propose: [{ request: string }, { isApproved: boolean }]
  /**
   * The three steps of key generation. In the last, each member asks the others for `secret`.
   * `request` is the one that was approved for the issuer; the root has the charter.
   */
  deal: [{ round: string; label: string; request?: string | undefined }, Deal]
  share: [{ round: string; deals: readonly Deal[] }, object]
  finish: [{ round: string }, { publicKey: string }]
  secret: [{ round: string; digest: string }, { secret: string }]
  /** The two rounds of a signature. */
  commit: [Grounds & { round: string; key: string; message: string }, Omit<Commitment, 'member'>]
  sign: [{ round: string; commitments: readonly Commitment[] }, { share: string }]
  /** `isRestored`: the member may have forgotten some of what it has signed. */
  news: [object, MemberNews & { isRestored?: boolean | undefined }]
}

export type CallKind = keyof Calls
export type CallOf<Kind extends CallKind> = { readonly kind: Kind } & Readonly<Calls[Kind][0]>
export type AnswerOf<Kind extends CallKind> = Calls[Kind][1]
export type Call = { [Kind in CallKind]: CallOf<Kind> }[CallKind] & { readonly authority: string }

/** Asks a member, which may be this one. Throws only `Refusal` for what another member does. */
export type Ask = <Kind extends CallKind>(to: string, call: CallOf<Kind>) => Promise<AnswerOf<Kind>>

const { listOf, optional } = checks
const point = matching(/^[\w-]{43}$/)
const deal = shape<Deal>({ points: listOf(point, membersMax), proof: matching(/^[\w-]{86}$/) })
const commitment = shape({ member: within(1, membersMax), hiding: point, binding: point })
const inRound = { authority: hash, round: hash }
export const groundsChecks = {
  approval: optional(hash),
  renews: optional(base64),
  proof: optional(base64),
}
const callForm = byKind<Call>({
  propose: { authority: hash, request: checks.text(requestBytesMax) },
  deal: { ...inRound, label, request: optional(checks.text(requestBytesMax)) },
  share: { ...inRound, deals: listOf(deal, membersMax) },
  finish: inRound,
  secret: { ...inRound, digest: hash },
  commit: { ...inRound, key: hash, message: base64, ...groundsChecks },
  sign: { ...inRound, commitments: listOf(commitment, membersMax) },
  news: { authority: hash },
})
const revocation = shape({
  key: hash,
  serialNumber: matching(/^[4-7][0-9a-f]{31}$/),
  revokedMs: checks.count,
  reason: checks.oneOf(...Object.keys(revocationReasons)),
})
const answerForms: { readonly [Kind in CallKind]: Check<AnswerOf<Kind>> } = {
  propose: shape({ isApproved: checks.flag }),
  deal,
  share: shape({}),
  finish: shape({ publicKey: base64 }),
  secret: shape({ secret: point }),
  commit: shape({ hiding: point, binding: point }),
  sign: shape({ share: point }),
  news: shape({
    revocations: listOf(revocation, rootRevocationsMax),
    distrusted: listOf(hash, keysMax),
    isRestored: optional(checks.flag),
  }),
}
const refusalForm = shape<{ fault: string; blames?: string }>({
  fault: matching(/^[a-z_]{1,40}$/),
  blames: optional(agentId),
})

export function encodeJson(value: object): Uint8Array {
  return utf8Encode(JSON.stringify(value))
}

/** Throws `call_too_large` or `call_malformed`. */
export function readCall(bytes: Uint8Array): Call {
  insist(bytes.length <= callBytesMax, 'call_too_large')
  const call = parsed(utf8Decode(bytes), callForm)
  insist(call !== undefined, 'call_malformed')
  return call
}

/** Throws the refusal that the bytes hold, or `answer_malformed`. */
export function readAnswer<Kind extends CallKind>(kind: Kind, bytes: unknown): AnswerOf<Kind> {
  insist(bytes instanceof Uint8Array && bytes.length <= callBytesMax, 'answer_malformed')
  const text = utf8Decode(bytes)
  const answer = parsed<AnswerOf<Kind>>(text, answerForms[kind])
  if (answer !== undefined) return answer
  const refusal = parsed(text, refusalForm)
  throw new Refusal(refusal?.fault ?? 'answer_malformed', refusal)
}
