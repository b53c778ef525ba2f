// Which lines of code of a source have run, from the counts of V8. Types, comments and lone brackets are no code.

import { stripTypeScriptTypes } from 'node:module'

export interface CountedRange {
  readonly startOffset: number
  readonly endOffset: number
  readonly count: number
}

/** Where the code of a line begins in the script that V8 runs. Lines count from 1. */
export interface LineStart {
  readonly line: number
  readonly offset: number
}

/** Stripping types moves nothing, so these are the offsets that V8 sees. */
export function linesOfCode(source: string): readonly LineStart[] {
  const starts: LineStart[] = []
  let offset = 0
  for (const [index, text] of stripTypeScriptTypes(source).split('\n').entries()) {
    const indent = /^( *)(?!\/\/|\/\*|\*| ).*\w/.exec(text)?.[1]
    if (indent !== undefined) starts.push({ line: index + 1, offset: offset + indent.length })
    offset += text.length + 1
  }
  return starts
}

/** Of the ranges around a line, the innermost counts. `starts` are in the order of their offsets. */
export function coveredLines<Start extends LineStart>(
  starts: readonly Start[],
  ranges: readonly CountedRange[],
): readonly Start[] {
  const hasRun = new Uint8Array(starts.length)
  const lengthOf = ({ startOffset, endOffset }: CountedRange): number => endOffset - startOffset
  const outerFirst = ranges.toSorted((a, b) => lengthOf(b) - lengthOf(a))
  for (const { count, startOffset, endOffset } of outerFirst)
    hasRun.fill(Math.sign(count), firstFrom(starts, startOffset), firstFrom(starts, endOffset))
  return starts.filter((_, index) => hasRun[index])
}

/** Such as `3-9 14`. Only a line of code that has run ends a range. */
export function missedRanges(starts: readonly LineStart[], covered: ReadonlySet<number>): string {
  const ranges: number[][] = [[]]
  for (const { line } of starts) {
    if (covered.has(line)) ranges.push([])
    else ranges.at(-1)?.push(line)
  }
  return ranges
    .flatMap((lines) => (lines.length > 1 ? `${lines[0]}-${lines.at(-1)}` : lines.map(String)))
    .join(' ')
}

/** The index of the first line that begins at the offset or later. */
function firstFrom(starts: readonly LineStart[], offset: number): number {
  let [low, high] = [0, starts.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if ((starts[middle] as LineStart).offset >= offset) high = middle
    else low = middle + 1
  }
  return low
}
