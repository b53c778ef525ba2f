// Votes on the protocol in Betanet 1.1 (§10). Pure.

export interface Voter {
  readonly uptimeSeconds: number
  readonly stakedSatoshis: number
  readonly autonomousSystem: string
  readonly organisation: string
  /** Its isolation domain of SCION. */
  readonly domain: string
  /** When it was last active. */
  readonly seenMs: number
  readonly isInFavour: boolean
}

/** How the network was in the seven days before the vote closed. */
export interface NetworkHealth {
  /** The share of packets that each class of disjoint paths has lost. */
  readonly pathLosses: readonly number[]
  /** The share by which the diversity of paths and the participation have fallen. */
  readonly degradation: number
}

export type VoteFault =
  | 'vote_weight'
  | 'vote_systems'
  | 'vote_domains'
  | 'vote_paths'
  | 'vote_partition'

const dayMs = 86_400_000

export function voterWeight({
  uptimeSeconds,
  stakedSatoshis,
}: Pick<Voter, 'uptimeSeconds' | 'stakedSatoshis'>): number {
  return Math.min(Math.log2(1 + uptimeSeconds / 86_400), 16) + Math.log10(stakedSatoshis / 1000 + 1)
}

/**
 * No autonomous system has more than 20 % of the weight, and no organisation more than 25 %. The text does not say
 * of which total; here it is that before the caps, and the members of a group give up equal shares.
 */
export function cappedWeights(voters: readonly Voter[]): number[] {
  const raw = voters.map(voterWeight)
  const total = sum(raw)
  const cap = (
    weights: readonly number[],
    group: 'autonomousSystem' | 'organisation',
    share: number,
  ) => {
    const sums = new Map<string, number>()
    for (const [at, voter] of voters.entries())
      sums.set(voter[group], (sums.get(voter[group]) ?? 0) + (weights[at] as number))
    return voters.map((voter, at) => {
      const ofGroup = sums.get(voter[group]) as number
      return (weights[at] as number) * (ofGroup > share * total ? (share * total) / ofGroup : 1)
    })
  }
  return cap(cap(raw, 'autonomousSystem', 0.2), 'organisation', 0.25)
}

/** Returns undefined if the proposal passes. */
export function judgeVote(
  voters: readonly Voter[],
  health: NetworkHealth,
  nowMs: number,
): VoteFault | undefined {
  const active = voters.filter(({ seenMs }) => nowMs - seenMs <= 14 * dayMs)
  const weights = cappedWeights(active)
  const inFavour = active.filter(({ isInFavour }) => isInFavour)
  const share = sum(weights.filter((_, at) => active[at]?.isInFavour)) / sum(weights)
  if (!(share >= 0.67)) return 'vote_weight'
  if (new Set(inFavour.map(({ autonomousSystem }) => autonomousSystem)).size < 24)
    return 'vote_systems'
  if (new Set(inFavour.map(({ domain }) => domain)).size < 3) return 'vote_domains'
  if (health.pathLosses.filter((loss) => loss < 0.02).length < 2) return 'vote_paths'
  return health.degradation <= 0.2 ? undefined : 'vote_partition'
}

/** When a proposal takes effect: after 30 days, and 7 days after the conditions of `judgeVote` last failed. */
export function activationMs(passedMs: number, lastFailureMs = Number.NEGATIVE_INFINITY): number {
  return Math.max(passedMs + 30 * dayMs, lastFailureMs + 7 * dayMs)
}

function sum(values: readonly number[]): number {
  return values.reduce((all, one) => all + one, 0)
}
