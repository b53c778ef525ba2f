// The errors of this package. docs/reference/errors.md lists all codes with their remedies.

import { MyelinError } from '@myelin/base'

/** The codes of `AuthorityError`. */
export type AuthorityErrorCode =
  | 'AUTHORITY_AUDIT'
  | 'AUTHORITY_BUSY'
  | 'AUTHORITY_ISSUER'
  | 'AUTHORITY_KEY'
  | 'AUTHORITY_MEMBERS'
  | 'AUTHORITY_REMOTE'
  | 'AUTHORITY_STORE'

/** An error of a certificate authority or of its client. */
export class AuthorityError extends MyelinError<AuthorityErrorCode> {}

/** The members that share the keys of an authority have refused something, or too few answer. */
export class MembersError extends AuthorityError {
  readonly fault: string

  constructor({ fault, says }: { readonly fault: string; readonly says: string }, cause?: unknown) {
    const isPassing = /^(?:member_(?:absent|busy|restored)|cluster_unavailable)$/.test(fault)
    const kind = isPassing ? 'recoverable' : 'usage'
    super('AUTHORITY_MEMBERS', `${fault}: ${says}`, { kind, cause })
    this.fault = fault
  }
}

/** Whether the same call may succeed when more members are ready. */
export function lacksMembers(error: unknown): error is MembersError {
  return error instanceof MembersError && error.kind === 'recoverable'
}

/** The error for what an authority with members cannot do. */
export function membersUnsupported(what: string): MembersError {
  const says = `${what} cannot be combined with an authority that has members; leave it out, or use an authority without --members`
  return new MembersError({ fault: 'members_unsupported', says })
}
