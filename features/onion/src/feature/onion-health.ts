// What an operator should know of onion routes. It counts hidden peers, and names none.

import type { HealthLine } from '@myelin/feature'

/** After a start, the mesh needs this long to find its members, in ms. */
export const settlingMs = 20_000

export interface OnionFacts {
  readonly isSettled: boolean
  readonly hops: number
  readonly routesMax: number
  /** Routes of this agent, and those of others that lead through it. */
  readonly own: number
  readonly carried: number
  readonly hidden: number
  /** The other members that are there. */
  readonly others: number
  /** Hidden peers for which too few other members are there. */
  readonly unreachable: number
  /** Hidden peers with which a direct connection is open, although their move is over. */
  readonly exposed: number
}

export function onionHealth(facts: OnionFacts): readonly HealthLine[] {
  const { isSettled, hops, others, own, carried, hidden, exposed } = facts
  if (own + carried + hidden === 0) return []
  const figures = { routes: own, carried_routes: carried, hidden_peers: hidden }
  const routes = { check: 'routes', figures, ...judgeRoutes(facts) }
  // The first hop can rule out itself and the second. The last one knows as much.
  const candidates = Math.max(1, others - Math.min(hops - 1, 2))
  const lines = [
    routes,
    ...((isSettled || candidates >= candidatesMin) && hidden > 0
      ? [anonymityHealth('for a hop, the other end of a route', candidates)]
      : []),
  ]
  if (exposed === 0) return lines
  const says = `hidden peers with a direct connection, which others can see: ${exposed}`
  const mend = 'run "myelin onion hide AGENT" again for those that "myelin onion status" lists'
  return [...lines, { check: 'hiding', state: 'warning', says, mend }]
}

function judgeRoutes(facts: OnionFacts): HealthLine {
  const { isSettled, hops, routesMax, own, carried, hidden, unreachable } = facts
  if (isSettled && unreachable > 0) {
    const says = `${unreachable} of ${hidden} hidden peers cannot be reached: a route needs ${hops} other members of the mesh, and begins at one that is not hidden`
    return { state: 'fault', says, mend: 'start more members of the mesh that have onion.isOn' }
  }
  if (own >= routesMax) {
    const says = `this agent has ${own} routes, and can build no more`
    return { state: 'warning', says, mend: 'raise onion.routesMax' }
  }
  const says = `hidden peers: ${hidden}; own routes: ${own}; routes of others: ${carried}`
  return { state: 'ok', says }
}

/** With fewer candidates than this, a guess is right too often. */
export const candidatesMin = 5

/**
 * Says among how many members something hides. `hidden` completes the sentence "… is one of 3 members".
 */
export function anonymityHealth(hidden: string, candidates: number): HealthLine {
  const says = `${hidden} is one of ${candidates} ${candidates === 1 ? 'member' : 'members'}`
  const line = { check: 'anonymity', figures: { candidates } }
  if (candidates >= candidatesMin) return { ...line, state: 'ok', says }
  const hint = `add ${candidatesMin - candidates} or more members to the mesh`
  return {
    ...line,
    state: 'warning',
    says: `the mesh is too small to hide in: ${says}`,
    mend: hint,
  }
}
