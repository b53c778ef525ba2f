// Calls the members through a link, and waits for the approvals of their operators.

import { type Clock, describeError, hexEncode, sleep, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { MembersError } from '../errors.ts'
import { approvalLookMs, approvalWaitMs, changeWaitMs } from '../limits.ts'
import type { MemberLink, MemberMethods, MemberRefusal, MemberRequest } from './member-link.ts'

/** Takes the JSON of a request. Operators who compare this id have seen the same request. */
export function requestId(written: string): string {
  return hexEncode(sha256(utf8Encode(written)).subarray(0, 16))
}

/** Throws `AUTHORITY_MEMBERS`. */
export async function callMembers<Method extends keyof MemberMethods>(
  link: MemberLink,
  method: Method,
  params: Omit<MemberMethods[Method]['params'], 'authority'>,
): Promise<Exclude<MemberMethods[Method]['result'], MemberRefusal>> {
  const whole = { ...params, authority: link.authority } as MemberMethods[Method]['params']
  const result: object = await link.call(method, whole).catch((cause: unknown) => {
    const says = `the agent that holds this member's share does not answer (${describeError(cause)})`
    throw new MembersError({ fault: 'member_absent', says }, cause)
  })
  if ('fault' in result) throw new MembersError(result as MemberRefusal)
  return result as Exclude<MemberMethods[Method]['result'], MemberRefusal>
}

/** Resolves with the id of the request when enough members have approved it. Throws `AUTHORITY_MEMBERS`. */
export async function awaitApproval(
  link: MemberLink,
  request: MemberRequest,
  clock: Clock,
): Promise<string> {
  const params = { request: JSON.stringify(request) }
  const endMs = clock.monotonicMs() + waitMsFor(request, clock)
  let told = ''
  for (;;) {
    const proposal = await callMembers(link, 'threshold-propose', params)
    const { id, needed, approved, waiting, absent = [] } = proposal
    if (approved.length >= needed) return id
    if (clock.monotonicMs() >= endMs) {
      const says = `${waiting.join(', ')} did not approve in time; run the command again`
      throw new MembersError({ fault: 'not_approved', says })
    }
    const state = `${waiting} ${absent}`
    if (told !== state) link.waits?.(proposal)
    told = state
    await sleep(clock, approvalLookMs, link.signal)
  }
}

function waitMsFor(request: MemberRequest, clock: Clock): number {
  if (request.kind === 'members') return changeWaitMs
  const isLong = request.kind === 'token' || request.kind === 'recovery'
  return Math.max(approvalWaitMs, isLong ? request.expiresMs - clock.wallMs() : 0)
}
