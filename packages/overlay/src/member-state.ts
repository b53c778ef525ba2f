// The states of a member, and which of them count as present.

/**
 * The state of a member. A `suspect` has not answered, and counts as `failed` if it does not refute
 * this.
 */
export type MemberState = 'alive' | 'suspect' | 'failed' | 'left'

/** A suspect counts. On slow links, healthy members are suspected for some seconds, and not by all at once. */
export function isLiving(member: { readonly state: MemberState } | undefined): boolean {
  return member?.state === 'alive' || member?.state === 'suspect'
}
