// Who is still there when the vectors have arrived. Each member signs one list, and gives its shares
// back only when a quorum has signed the same list. So the server cannot tell one half of the members
// that somebody is present and the other half that it has dropped out, and get both of its secrets.

import { concatBytes, err, ok, type Result } from '@myelin/base'
import { verifyStatement } from '@myelin/identity'
import { quorumOf } from '../quorum.ts'
import { type Attendance, attendanceMessage, type Consents } from './messages.ts'
import type { Roster } from './roster.ts'

/** Why a list is refused. */
export type AttendanceFault =
  | 'both_shares_requested'
  | 'member_named_twice'
  | 'member_unknown'
  | 'present_too_few'

/** Why the consents of the others are refused. */
export type ConsentsFault = 'consent_forged' | 'consents_too_few' | 'member_named_twice'

/** Checks that each member is named at most once, and that enough of them are present. */
export function checkAttendance(
  { present, dropped }: Attendance,
  { members }: Roster,
): Result<Attendance, AttendanceFault> {
  const here = new Set(present)
  const gone = new Set(dropped)
  if (dropped.some((member) => here.has(member))) return err('both_shares_requested')
  if (here.size !== present.length || gone.size !== dropped.length) return err('member_named_twice')
  if ([...present, ...dropped].some((member) => member >= members.length))
    return err('member_unknown')
  return present.length < quorumOf(members.length)
    ? err('present_too_few')
    : ok({ present, dropped })
}

/** Returns what a member signs to agree to a list. */
export function consentStatement(
  attendance: Attendance,
  { session }: Roster,
): { readonly purpose: string; readonly statement: Uint8Array } {
  const statement = concatBytes(session, attendanceMessage.encode(attendance))
  return { purpose: 'secure aggregation attendance', statement }
}

/** Checks that a quorum of the members has signed the list. */
export function checkConsents(
  { members, signatures }: Consents,
  attendance: Attendance,
  roster: Roster,
): Result<Consents, ConsentsFault> {
  if (new Set(members).size !== members.length) return err('member_named_twice')
  const quorum = quorumOf(roster.members.length)
  if (members.length < quorum) return err('consents_too_few')
  const statement = consentStatement(attendance, roster)
  const present = new Set(attendance.present)
  // The signatures beyond a quorum would prove nothing more.
  const areGenuine = members.slice(0, quorum).every((member, at) => {
    const keys = roster.members[member]
    return (
      keys !== undefined &&
      present.has(member) &&
      verifyStatement(keys.publicKey, statement, signatures[at]!)
    )
  })
  return areGenuine ? ok({ members, signatures }) : err('consent_forged')
}
