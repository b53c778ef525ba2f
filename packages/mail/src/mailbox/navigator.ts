// The navigator compares routes by latency, energy, reliability and privacy. Costs form a semiring:
// `joinCosts` puts the legs of one route together, and the lower `scoreOf` chooses between two. The
// score of a route is the sum of those of its legs, so a best route consists of best legs.

/** What it costs to take a message over a route, or over one leg of it. */
export interface RouteCost {
  /** How long the message takes if nothing is lost. */
  readonly latencyMs: number
  /** The charge that all senders on the route use, in mAh. */
  readonly energyMah: number
  /** The inverse of the reliability: how many attempts one arrival takes, from 1 up. */
  readonly attempts: number
  /**
   * The loss of privacy, which adds up like the ε of differential privacy: 1 for each other party
   * that learns who writes to whom.
   */
  readonly exposure: number
}

/** What can matter most on a route. */
export const routePreferences = ['balanced', 'latency', 'energy', 'reliability', 'privacy'] as const
/** One of `routePreferences`. */
export type RoutePreference = (typeof routePreferences)[number]

/** How much more the preferred part of a cost counts. */
const preferredWeight = 1000

/** Returns the cost of a route with these legs. */
export function joinCosts(...legs: readonly RouteCost[]): RouteCost {
  const sum = { latencyMs: 0, energyMah: 0, attempts: 1, exposure: 0 }
  for (const leg of legs) {
    sum.latencyMs += leg.latencyMs
    sum.energyMah += leg.energyMah
    sum.attempts *= leg.attempts
    sum.exposure += leg.exposure
  }
  return sum
}

/**
 * Returns a number that is lower for the better route. In balance, these count 1 each: a second,
 * 0.1 mAh, twice the attempts, and one party that learns of the message.
 */
export function scoreOf(cost: RouteCost, preference: RoutePreference = 'balanced'): number {
  const points = {
    latency: cost.latencyMs / 1000,
    energy: cost.energyMah * 10,
    reliability: Math.log2(cost.attempts),
    privacy: cost.exposure,
  }
  const all = points.latency + points.energy + points.reliability + points.privacy
  return preference === 'balanced' ? all : all + (preferredWeight - 1) * points[preference]
}
