// Version 1 of a worker's privacy account has no hash, and has the noise of a whole sum where the members shared it. It does
// not say how many they were, so such a use counts as the smallest share that a member can have had.

import { aggregationMembersMax } from '../limits.ts'
import { quorumOf } from '../quorum.ts'

export function useToVersion2<Use extends { readonly noise: number }>(use: Use): Use {
  if (!('scale' in use)) return use
  return { ...use, noise: use.noise / Math.sqrt(quorumOf(aggregationMembersMax)) }
}
