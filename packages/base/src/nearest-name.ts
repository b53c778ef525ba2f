// Finds the name that a mistyped one was meant to be.

import { comparedLengthMax } from './limits.ts'

/** The known name that is most similar to a mistyped one, or undefined if none is close. */
export function nearestName(name: string, candidates: Iterable<string>): string | undefined {
  const wanted = plain(name.slice(0, comparedLengthMax))
  let nearest: string | undefined
  // At most a third of the letters may differ. More would suggest unrelated names.
  let best = Math.floor(wanted.length / 3) + 1
  const counts = letterCounts(wanted)
  for (const candidate of candidates) {
    const known = plain(candidate)
    if (Math.max(wanted.length, known.length) - sharedCount(counts, known) >= best) continue
    const distance = editDistance(wanted, known, best)
    if (distance < best) {
      best = distance
      nearest = candidate
    }
  }
  return nearest
}

/** Names that differ only in upper case, dashes or underscores count as equal: `max_bytes` means `maxBytes`. */
function plain(name: string): string {
  return name.toLowerCase().replace(/[-_]/g, '')
}

/**
 * The optimal string alignment distance: insertions, deletions, substitutions and swaps of
 * neighbours. Distances of `enough` or more are not computed, because a file may hold many wrong
 * names.
 */
function editDistance(a: string, b: string, enough: number): number {
  let beforeLast = new Uint16Array(b.length + 1)
  let last = new Uint16Array(b.length + 1)
  for (let j = 0; j <= b.length; j += 1) last[j] = j
  let row = new Uint16Array(b.length + 1)
  let leastOfLast = 0
  for (let i = 1; i <= a.length; i += 1) {
    row[0] = i
    let least = i
    for (let j = 1; j <= b.length; j += 1) {
      const change = a[i - 1] === b[j - 1] ? 0 : 1
      let cost = Math.min(at(last, j) + 1, at(row, j - 1) + 1, at(last, j - 1) + change)
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1])
        cost = Math.min(cost, at(beforeLast, j - 2) + 1)
      row[j] = cost
      if (cost < least) least = cost
    }
    // No row has a lower minimum than the two rows before it.
    if (least >= enough && leastOfLast >= enough) return enough
    leastOfLast = least
    ;[beforeLast, last, row] = [last, row, beforeLast]
  }
  return at(last, b.length)
}

/** Letters that share a slot make two words seem more alike, never less. */
function letterCounts(text: string): number[] {
  const counts = new Array<number>(32).fill(0)
  for (let i = 0; i < text.length; i += 1) {
    const slot = text.charCodeAt(i) & 31
    counts[slot] = at(counts, slot) + 1
  }
  return counts
}

/** How many letters two words have in common, in any order. Each other letter costs at least one change. */
function sharedCount(counts: readonly number[], text: string): number {
  const left = counts.slice()
  let shared = 0
  for (let i = 0; i < text.length; i += 1) {
    const slot = text.charCodeAt(i) & 31
    if (left[slot] === 0) continue
    left[slot] = at(left, slot) - 1
    shared += 1
  }
  return shared
}

function at(row: ArrayLike<number>, index: number): number {
  return row[index] as number
}
