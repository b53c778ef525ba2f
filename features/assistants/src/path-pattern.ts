// Patterns for names and paths, as in `src/{api,db}/**` or `*.lock`: `**` stands for any number of
// parts, and braces for each of their alternatives. A folder stands for everything in it. Case is
// ignored, as macOS and Windows do, because a clone of the project may be there.

import { alternativesMax } from './limits.ts'
import { isWild, nameMatcher, namesOverlap } from './name-pattern.ts'

/** The innermost braces with a comma. Those without one are part of a name. */
const choice = /\{((?:[^{},]|\{[^{},]*\})*,(?:[^{}]|\{[^{},]*\})*)\}/u

/** Whether there can be a path that both patterns match. */
export function patternsOverlap(a: string, b: string): boolean {
  const others = readingsOf(b)
  return readingsOf(a).some((one) => others.some((other) => partsOverlap(one, other)))
}

/** Tells whether a pattern covers a file, whose name is taken as it is. */
export function fileMatcher(pattern: string): (path: string) => boolean {
  const matchers = readingsOf(pattern).map(partsMatcher)
  return (path) => {
    const names = partsOf(foldCase(path))
    return matchers.some((matches) => matches(names))
  }
}

/** Removes what makes the same path look different: `./src//api/` is `src/api`. */
export function normalPattern(written: string): string {
  return partsOf(written.normalize('NFC')).join('/')
}

/** The form in which patterns are compared. Each character stays one character. */
export function foldCase(text: string): string {
  if (/^\p{ASCII}*$/u.test(text)) return text.toLowerCase()
  return text.normalize('NFC').replace(/./gsu, (character) => {
    const forms = [character.toUpperCase().toLowerCase(), character.toLowerCase()]
    return forms.find((form) => [...form].length === 1) ?? character
  })
}

/** A pattern for each way through the braces. Returns undefined if there are too many. */
export function alternativesOf(pattern: string): string[] | undefined {
  const found = new Set<string>()
  const open = [pattern]
  for (let steps = 0; open.length > 0; steps += 1) {
    const next = open.pop() ?? ''
    const braces = choice.exec(next)
    if (braces === null) found.add(next)
    else {
      const [head, tail] = [
        next.slice(0, braces.index),
        next.slice(braces.index + braces[0].length),
      ]
      for (const word of (braces[1] ?? '').split(',').reverse()) open.push(head + word + tail)
    }
    if (found.size > alternativesMax || steps > 8 * alternativesMax) return undefined
  }
  return [...found]
}

function partsOf(pattern: string): string[] {
  const parts = pattern.split(/[\\/]+/u).filter((part) => part !== '' && part !== '.')
  return parts.length === 0 ? ['**'] : parts
}

/** Braces may also be part of a name. If there are too many, they stand for anything. */
function readingsOf(written: string): string[][] {
  const pattern = foldCase(written)
  if (!pattern.includes('{')) return [partsOf(pattern)]
  const alternatives = alternativesOf(pattern) ?? [pattern.replace(/[^/]*\{.*/su, '**')]
  return [pattern, ...alternatives].map(partsOf)
}

/**
 * Whether there is a path that both match. A pattern that has ended stands for everything in it.
 * After a `**`, the rest of its pattern can therefore always follow the whole of the other one.
 */
function partsOverlap(a: readonly string[], b: readonly string[]): boolean {
  for (const [i, left] of a.entries()) {
    const right = b[i]
    if (right === undefined || left === '**' || right === '**') return true
    if (!namesOverlap(left, right)) return false
  }
  return true
}

function partsMatcher(parts: readonly string[]): (names: readonly string[]) => boolean {
  const matchers = parts.map((part) => (part === '**' ? undefined : nameMatcher(part)))
  return (names) => {
    // A submodule or a link stands where the pattern expects a folder.
    if (names.every((name, i) => name === parts[i] && !isWild(name))) return true
    let reached = [0]
    for (const matches of matchers) {
      const [first] = reached
      if (first === undefined) return false
      reached =
        matches === undefined
          ? Array.from({ length: names.length + 1 - first }, (_, i) => first + i)
          : reached
              .filter((at) => at < names.length && matches(names[at] ?? ''))
              .map((at) => at + 1)
    }
    return reached.length > 0
  }
}
