// Neighbours by position, for swarms at the edge of a network, where short distances are fast. Two
// members are linked if there is no other member in the ball of which they are the two ends (a
// Gabriel graph). Such a graph is connected and has short links.

import type { Position } from '../position.ts'
import { meshWholeMax, positionsMax, spotsPerRadius } from './limits.ts'
import type { Site } from './ports.ts'

/**
 * A point on the unit sphere. The straight distance between two points grows with that on the
 * ground, and poles and date line need no special treatment.
 */
type Point = readonly [number, number, number]

/** Members with the same position, in their order. */
interface Spot<Member> {
  readonly point: Point
  readonly members: Member[]
}

export interface Joining<Member> {
  pair(one: Member, other: Member): void
  /** Links members whose positions say nothing about who is near. */
  all(members: readonly Member[]): void
}

/**
 * Links each member to those around it. Members without a position are linked to the first one that
 * has one, or else to the first member. Positions are claims, so neither the work nor the links may
 * grow without bounds: many members at one position, and too many positions, are left to `all`.
 */
export function joinNearest<Member extends Pick<Site, 'position'>>(
  members: readonly Member[],
  join: Joining<Member>,
): void {
  const spots = spotsOf(members)
  if (spots.length > positionsMax) {
    join.all(members)
    return
  }
  const door = spots[0]?.members[0] ?? members[0]
  for (const member of members) if (member.position === undefined) join.pair(member, door as Member)
  const points = spots.map(({ point }) => point)
  const gates = spots.map((spot) => spot.members.slice(0, meshWholeMax))
  for (const [i, spot] of spots.entries()) {
    join.all(spot.members)
    for (const later of laterNeighbours(points, i))
      for (const one of gates[i] ?? [])
        for (const other of gates[later] ?? []) join.pair(one, other)
  }
}

function spotsOf<Member extends Pick<Site, 'position'>>(
  members: readonly Member[],
): Spot<Member>[] {
  const spots = new Map<string, Spot<Member>>()
  for (const member of members) {
    if (member.position === undefined) continue
    const point = pointOf(member.position)
    // Distances between points that are nearer than this are lost in rounding.
    const key = `${point.map((part) => Math.round(part * spotsPerRadius))}`
    const spot = spots.get(key) ?? { point, members: [] }
    spots.set(key, spot)
    spot.members.push(member)
  }
  return [...spots.values()]
}

/** The points after the one at `at` that have no third one between them and it, by their index. */
function laterNeighbours(points: readonly Point[], at: number): number[] {
  const own = points[at] as Point
  const distances = points.map((point) => between(own, point))
  const isBetween = (third: number, other: number) =>
    (distances[third] as number) + between(points[third] as Point, points[other] as Point) <
    (distances[other] as number)
  const neighbours: number[] = []
  /** A few near points hide nearly all others, so they are tried first. */
  const hiding: number[] = []
  for (let other = at + 1; other < points.length; other += 1) {
    if (hiding.some((third) => isBetween(third, other))) continue
    let [nearest, least] = [-1, distances[other] as number]
    for (let third = 0; third < points.length; third += 1) {
      const distance = distances[third] as number
      if (distance < least && isBetween(third, other)) [nearest, least] = [third, distance]
    }
    if (nearest === -1) neighbours.push(other)
    else hiding.push(nearest)
  }
  return neighbours
}

function pointOf({ latitude, longitude }: Position): Point {
  const [north, east] = [(latitude * Math.PI) / 180, (longitude * Math.PI) / 180]
  return [Math.cos(north) * Math.cos(east), Math.cos(north) * Math.sin(east), Math.sin(north)]
}

/** Returns the square of the distance. */
function between(a: Point, b: Point): number {
  return (a[0] - b[0]) ** 2 + (a[1] - b[1]) ** 2 + (a[2] - b[2]) ** 2
}
