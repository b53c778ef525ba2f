// How members show which version of the state machine they have: the numbers of their requests begin
// at (version − 1) · 2^48. Those numbers are signed, and a part of the shared state, which members of
// all versions compute alike. So a cluster can be upgraded one member at a time, and all of them
// learn at the same command that enough are ready for new rules.

import { faultyMax } from './quorum.ts'

/** A member that uses thousands of numbers with each start does not get this far. */
const numbersPerVersion = 2 ** 48

/** More requests than a member makes in a ms. Times the clock, it fills half a version in the year 2109. */
const numbersPerMs = 32

/**
 * The number after which the requests of a version begin. A member that has lost its disk and is added again cannot know
 * which numbers it has used, and would get the results of its old requests. So they rise with the clock.
 */
export function numbersFrom(version: number, wallMs = 0): number {
  const passed = Math.min(Math.max(0, Math.floor(wallMs)) * numbersPerMs, numbersPerVersion / 2)
  return (version - 1) * numbersPerVersion + passed
}

export function versionOf(number: number): number {
  return Math.floor(number / numbersPerVersion) + 1
}

/** The latest version that all members have except as many as may lie, who cannot hold it up. */
export function agreedVersion(versions: readonly number[]): number {
  return versions.toSorted((a, b) => a - b)[faultyMax(versions.length)] ?? 1
}
