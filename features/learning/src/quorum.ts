// The quorum of a secure aggregation. The privacy account of a worker depends on it too.

/**
 * How many of `members` have to agree, so that the server cannot tell two versions to members of
 * whom nearly a third works with it.
 */
export function quorumOf(members: number): number {
  return Math.floor((members + Math.floor((members - 1) / 3)) / 2) + 1
}
