// Patterns for names and paths, as in `src/api/**` or `*.lock`: `*` stands for any characters
// within one part, and `**` for any number of parts. A folder stands for everything in it.

/** Whether there can be a path that both patterns match. */
export function patternsOverlap(a: string, b: string): boolean {
  return partsOverlap(partsOf(a), partsOf(b))
}

/** Removes what makes the same path look different: `./src//api/` is `src/api`. */
export function normalPattern(written: string): string {
  return partsOf(written.normalize('NFC')).join('/')
}

function partsOf(pattern: string): string[] {
  const parts = pattern.split(/[\\/]+/u).filter((part) => part !== '' && part !== '.')
  return parts.length === 0 ? ['**'] : parts
}

/** Takes time in proportion to the lengths, because others choose the words. */
function wordsOverlap(a: string, b: string): boolean {
  if (!a.includes('*')) return b.includes('*') ? wordMatches(b, a) : a === b
  if (!b.includes('*')) return wordMatches(a, b)
  // Whatever stands between the stars of one fits into a star of the other.
  const [headA, headB] = [a.slice(0, a.indexOf('*')), b.slice(0, b.indexOf('*'))]
  const [tailA, tailB] = [a.slice(a.lastIndexOf('*') + 1), b.slice(b.lastIndexOf('*') + 1)]
  return (
    (headA.startsWith(headB) || headB.startsWith(headA)) &&
    (tailA.endsWith(tailB) || tailB.endsWith(tailA))
  )
}

/** `pattern` has at least one star. */
function wordMatches(pattern: string, word: string): boolean {
  const [head = '', ...pieces] = pattern.split('*')
  const tail = pieces.pop() ?? ''
  if (!word.startsWith(head) || !word.endsWith(tail)) return false
  let at = head.length
  for (const piece of pieces) {
    const found = word.indexOf(piece, at)
    if (found === -1) return false
    at = found + piece.length
  }
  return at <= word.length - tail.length
}

/**
 * Whether there is a path that both match. A pattern that has ended stands for everything in it.
 * After a `**`, the rest of its pattern can therefore always follow the whole of the other one.
 */
function partsOverlap(a: readonly string[], b: readonly string[]): boolean {
  for (const [i, left] of a.entries()) {
    const right = b[i]
    if (right === undefined || left === '**' || right === '**') return true
    if (!wordsOverlap(left, right)) return false
  }
  return true
}
