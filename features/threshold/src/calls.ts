// What members send each other: JSON in requests of one message type, inside their sessions.

import type { Grounds, MemberNews, SharedSettings, Sharing } from '@myelin/authority/members'
import { utf8Decode, utf8Encode } from '@myelin/base'
import {
  byKind,
  type Check,
  count,
  flag,
  listOf,
  matching,
  oneOf,
  optional,
  record,
  recordFor,
  text,
  whole,
} from '@myelin/base/check'
import { revocationReasons } from '@myelin/identity/x509'
import { agentId, base64, hash, label, parsed } from './forms.ts'
import {
  approvalsMax,
  callBytesMax,
  keysMax,
  membersMax,
  requestBytesMax,
  rootRevocationsMax,
} from './limits.ts'
import { insist, Refusal } from './refusal.ts'
import { family, settings, sharing } from './requests.ts'

export interface Deal {
  readonly points: readonly string[]
  readonly proof: string
}

export interface Commitment {
  readonly member: number
  readonly hiding: string
  readonly binding: string
}

/** What members know of a key, apart from their shares. */
export interface KeyFacts {
  readonly label: string
  readonly family: string
  readonly settings: SharedSettings
  /** The SubjectPublicKeyInfo. */
  readonly publicKey: string
  readonly verifyingShares: readonly string[]
  /** That of its only certificate, so that one revocation ends it. */
  serialNumber?: string
  /** The SHA-256 of what is signed in that certificate. */
  certified?: string
  /** False until the member has agreed to certify it or to sign with it. Such a key may be left from a failure. */
  isInUse?: boolean
  /** True once the member has agreed to sign more with it than its own certificate. */
  hasSigned?: boolean
}

/** What one dealer gives one new member. */
export interface Subshares extends MemberNews {
  readonly keys: readonly { facts: KeyFacts; points: readonly string[]; secret: string }[]
  /** The approved requests that are not for a single certificate. */
  readonly approved: readonly string[]
}

/** The shares that a member uses, and the digest of those that it has stored beside them. */
export interface Standing {
  readonly sharing?: Sharing | undefined
  readonly pending?: string | undefined
}

/** Each call with its fields and its answer. `round` is a random id that the founder chooses. */
interface Calls {
  /** `canDeal` comes only for a change of the members. */
  propose: [{ request: string }, { isApproved: boolean; canDeal?: boolean }]
  /** A change of the members (resharing.ts). `change` is the id of its request. */
  receive: [{ round: string; change: string; dealers: readonly string[] }, { digest: string }]
  subshares: [{ round: string; change: string }, Subshares]
  standing: [{ settles: boolean }, Standing]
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
  /** Withdraws all approvals of recoveries. */
  'end-recovery': [object, object]
  /** `isRestored`: the member may have forgotten some of what it has signed. */
  news: [object, MemberNews & { isRestored?: boolean | undefined }]
}

export type CallKind = keyof Calls
export type CallOf<Kind extends CallKind> = { readonly kind: Kind } & Readonly<Calls[Kind][0]>
export type AnswerOf<Kind extends CallKind> = Calls[Kind][1]
export type Call = { [Kind in CallKind]: CallOf<Kind> }[CallKind] & {
  readonly authority: string
  /** The digest of the shares that the caller uses. */
  readonly sharing?: string
}

/** Asks a member, which may be this one. Throws only `Refusal` for what another member does. */
export type Ask = <Kind extends CallKind>(
  to: string,
  call: CallOf<Kind> & { readonly authority?: string },
) => Promise<AnswerOf<Kind>>

const point = matching(/^[\w-]{43}$/)
const deal = recordFor<Deal>({ points: listOf(point, membersMax), proof: matching(/^[\w-]{86}$/) })
const commitment = record({ member: whole(1, membersMax), hiding: point, binding: point })
const about = { authority: hash, sharing: optional(hash) }
const inRound = { ...about, round: hash }
export const groundsChecks = {
  approval: optional(hash),
  renews: optional(base64),
  proof: optional(base64),
}
const callForm = byKind<Call>({
  propose: { ...about, request: text(requestBytesMax) },
  deal: { ...inRound, label, request: optional(text(requestBytesMax)) },
  share: { ...inRound, deals: listOf(deal, membersMax) },
  finish: inRound,
  secret: { ...inRound, digest: hash },
  commit: { ...inRound, key: hash, message: base64, ...groundsChecks },
  sign: { ...inRound, commitments: listOf(commitment, membersMax) },
  news: about,
  'end-recovery': about,
  receive: { ...inRound, change: hash, dealers: listOf(agentId, membersMax) },
  subshares: { ...inRound, change: hash },
  standing: { ...about, settles: flag },
})
const revocation = record({
  key: hash,
  serialNumber: matching(/^[4-7][0-9a-f]{31}$/),
  revokedMs: count,
  reason: oneOf(...Object.keys(revocationReasons)),
})
const news = {
  revocations: listOf(revocation, rootRevocationsMax),
  distrusted: listOf(hash, keysMax),
}
const points = listOf(point, membersMax)
const facts = record({
  label,
  family,
  settings,
  publicKey: matching(/^MCowBQYDK2VwAyEA[\w-]{43}$/),
  verifyingShares: points,
  serialNumber: optional(hash),
  certified: optional(hash),
  isInUse: optional(flag),
  hasSigned: optional(flag),
})
const answerForms: { readonly [Kind in CallKind]: Check<AnswerOf<Kind>> } = {
  propose: recordFor({ isApproved: flag, canDeal: optional(flag) }),
  deal,
  share: record({}),
  'end-recovery': record({}),
  finish: record({ publicKey: base64 }),
  secret: record({ secret: point }),
  commit: record({ hiding: point, binding: point }),
  sign: record({ share: point }),
  news: record({ ...news, isRestored: optional(flag) }) as Check<AnswerOf<'news'>>,
  receive: record({ digest: hash }),
  subshares: record({
    ...news,
    keys: listOf(record({ facts, points, secret: point }), keysMax),
    approved: listOf(text(requestBytesMax), approvalsMax),
  }) as Check<AnswerOf<'subshares'>>,
  standing: record({ sharing, pending: optional(hash) }),
}
const refusalForm = recordFor<{ fault: string; blames?: string }>({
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
