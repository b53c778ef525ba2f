// The roles of an agent for which nobody has named any.

/** The role of every admission that names none. */
export const peerRole = 'peer'

/**
 * What the holder of a token gives its issuer, so that the role in the token is of use. The issuer
 * chooses the token, so no counterpart may reach what belongs to others. Tokens fix the order.
 */
export const counterparts = [
  ['worker', 'dispatcher'],
  ['subscriber', 'publisher'],
] as const

/** Adds roles to those that an agent has. Returns `roles` itself if it gains nothing. */
export function withRoles(roles: readonly string[], added: readonly string[]): readonly string[] {
  if (roles.includes('member') || added.every((role) => roles.includes(role))) return roles
  return [...new Set([...roles, ...added])]
}
