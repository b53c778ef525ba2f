// Patterns for one part of a path: `*` stands for any characters, `?` for one, and `[a-c]` for one
// of some. Brackets also stand for themselves, because folders such as `[id]` are common. Nothing
// here backtracks, because others choose the words.

/** A star, one character, or the ranges that a character lies in. No ranges stand for any. */
type Token = string | readonly (readonly [string, string])[]
type Word = readonly Token[]

const brackets = /(\[(?:\[:\w+:\]|[^[\]])+\]|\[\[\]|\[\]\])/u
/** Each doubles the readings of a name. One with more stands for any name. */
const bracketsMax = 3

/** Whether there can be a name that both patterns match. */
export function namesOverlap(a: string, b: string): boolean {
  if (!isWild(a) && !isWild(b)) return a === b
  const others = readingsOf(b)
  return readingsOf(a).some((one) => others.some((other) => wordsOverlap(one, other)))
}

/** Tells whether the name of a file matches. Its own characters have no meaning. */
export function nameMatcher(pattern: string): (name: string) => boolean {
  if (!isWild(pattern)) return (name) => name === pattern
  const readings = readingsOf(pattern)
  return (name) => {
    const word = [...name].map((character) => (character === '*' ? '\0' : character))
    return readings.some((reading) => wordsOverlap(reading, word))
  }
}

export function isWild(name: string): boolean {
  return /[*?[]/.test(name)
}

function readingsOf(pattern: string): Word[] {
  const pieces = pattern.split(brackets)
  if (pieces.length > 2 * bracketsMax + 1) return [['*']]
  return pieces.reduce<Word[]>(
    (words, piece, i) => {
      const plain = [...piece].map((character): Token => (character === '?' ? [] : character))
      const endings = i % 2 === 1 ? [plain, [rangesOf(piece.slice(1, -1))]] : [plain]
      return words.flatMap((word) => endings.map((ending) => [...word, ...ending]))
    },
    [[]],
  )
}

/** A class that is negated or named may hold any character, once case is ignored. */
function rangesOf(listed: string): Token {
  if (/^[!^]|\[:|\*/.test(listed)) return []
  const ranges = [...listed.matchAll(/(.)(?:-(.))?/gsu)].map(
    ([, first = '', last = first]) => [first, last] as const,
  )
  return ranges.some(([first, last]) => first > last) ? [] : ranges
}

function wordsOverlap(a: Word, b: Word): boolean {
  const [starA, starB] = [a.indexOf('*'), b.indexOf('*')]
  if (starA === -1 && starB === -1) return a.length === b.length && fitsAt(a, b, 0)
  if (starA === -1) return wordMatches(b, a)
  if (starB === -1) return wordMatches(a, b)
  // Whatever stands between the stars of one fits into a star of the other.
  const head = a.slice(0, Math.min(starA, starB))
  const tailLength = Math.min(a.length - a.lastIndexOf('*'), b.length - b.lastIndexOf('*')) - 1
  return fitsAt(head, b, 0) && fitsAt(a.slice(a.length - tailLength), b, b.length - tailLength)
}

/** `pattern` has at least one star, and `word` has none. */
function wordMatches(pattern: Word, word: Word): boolean {
  const pieces: Token[][] = [[]]
  for (const token of pattern) {
    if (token === '*') pieces.push([])
    else pieces.at(-1)?.push(token)
  }
  const [head = [], tail = []] = [pieces.shift(), pieces.pop()]
  const end = word.length - tail.length
  if (end < head.length || !fitsAt(head, word, 0) || !fitsAt(tail, word, end)) return false
  let at = head.length
  for (const piece of pieces) {
    while (at + piece.length <= end && !fitsAt(piece, word, at)) at += 1
    at += piece.length
  }
  return at <= end
}

function fitsAt(piece: Word, word: Word, at: number): boolean {
  return piece.every((token, i) => tokensOverlap(token, word[at + i] ?? ''))
}

function tokensOverlap(a: Token, b: Token): boolean {
  if (typeof a === 'string') return typeof b === 'string' ? a === b : tokensOverlap(b, a)
  if (a.length === 0 || (typeof b !== 'string' && b.length === 0)) return true
  const others = typeof b === 'string' ? [[b, b] as const] : b
  return a.some(([first, last]) => others.some(([from, to]) => first <= to && from <= last))
}
