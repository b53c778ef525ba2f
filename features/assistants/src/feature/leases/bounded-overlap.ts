// Compares one pattern with many in bounded time. Another owner can choose all of them, and two that
// are full of wildcards take seconds. When the work is used up, a pattern stands for the whole folder
// in which its first wildcard is. So a lease may be refused without need, but no conflict is missed.

import { alternativesMax } from '../../limits.ts'
import { alternativesOf, patternsOverlap } from '../../path-pattern.ts'

/** In pairs of characters. That many take about a tenth of a second. */
const workMax = 25_000_000
/** Reading a pattern costs as much as comparing this many characters of it. */
const readingWork = 20

/** Makes the test for one list of patterns. */
export function overlapWith(pattern: string): (other: string) => boolean {
  const [folder, weight] = [folderOf(pattern), weightOf(pattern)]
  let workLeft = workMax
  return (other) => {
    if (!patternsOverlap(folder, folderOf(other))) return false
    if (workLeft > 0) workLeft -= weight * weightOf(other)
    return workLeft <= 0 || patternsOverlap(pattern, other)
  }
}

function folderOf(pattern: string): string {
  const wild = pattern.search(/[*?[{]/)
  return wild === -1 ? pattern : `${pattern.slice(0, pattern.lastIndexOf('/', wild) + 1)}**`
}

/** The characters in all its readings: one for each alternative, and two for each of a few brackets. */
function weightOf(pattern: string): number {
  const alternatives = pattern.includes('{')
    ? 1 + (alternativesOf(pattern)?.length ?? alternativesMax)
    : 1
  const brackets = Math.min(3, pattern.split('[').length - 1)
  return alternatives * 2 ** brackets * (pattern.length + readingWork)
}
