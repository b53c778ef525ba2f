// Finds the name that a mistyped one was meant to be.

import { comparedLengthMax } from './limits.ts'

/** The known name that is most similar to a mistyped one, or undefined if none is close. */
export function nearestName(name: string, candidates: Iterable<string>): string | undefined {
  const wanted = plain(name.slice(0, comparedLengthMax))
  let nearest: string | undefined
  // At most a third of the letters may differ. More would suggest unrelated names.
  let best = Math.floor(wanted.length / 3) + 1
  const letters = lettersOf(wanted)
  for (const candidate of candidates) {
    const known = plain(candidate)
    if (lettersMissing(letters, lettersOf(known)) >= best) continue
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
  if (Math.abs(a.length - b.length) >= enough) return enough
  let beforeLast = new Uint16Array(b.length + 1)
  let last = Uint16Array.from({ length: b.length + 1 }, (_, i) => i)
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

/** Counts letters that the other word does not have. Each of them costs at least one change. */
function lettersMissing(letters: number, others: number): number {
  let left = letters & ~others
  let count = 0
  for (; left !== 0; left &= left - 1) count += 1
  return count
}

function lettersOf(text: string): number {
  let letters = 0
  // Letters that share a bit make the count smaller, never larger.
  for (let i = 0; i < text.length; i += 1) letters |= 1 << (text.charCodeAt(i) & 31)
  return letters
}

function at(row: Uint16Array, index: number): number {
  return row[index] as number
}
