// Which lines of code of a source have run, from the counts of V8. Types, comments and lone brackets are no code.

import { stripTypeScriptTypes } from 'node:module'

export interface CountedRange {
  readonly startOffset: number
  readonly endOffset: number
  readonly count: number
}

export class CoveredLines {
  /** Where the code of each line begins. Stripping types moves nothing. */
  readonly #starts: readonly number[]
  readonly #hasRun: Uint8Array

  constructor(source: string) {
    const code = stripTypeScriptTypes(source).matchAll(/^([ ]*)(?!\/\/|\/\*|\*|[ ]).*\w/gm)
    this.#starts = Array.from(code, ({ index, 1: indent = '' }) => index + indent.length)
    this.#hasRun = new Uint8Array(this.#starts.length)
  }

  get total(): number {
    return this.#starts.length
  }

  get covered(): number {
    return this.#hasRun.reduce((sum, hasRun) => sum + hasRun, 0)
  }

  /** Adds the ranges of one process. Of those around a line, the innermost counts. */
  add(ranges: readonly CountedRange[]): void {
    const here = new Uint8Array(this.#starts.length)
    const lengthOf = ({ startOffset, endOffset }: CountedRange) => endOffset - startOffset
    for (const range of ranges.toSorted((a, b) => lengthOf(b) - lengthOf(a)))
      here.fill(Math.sign(range.count), this.#from(range.startOffset), this.#from(range.endOffset))
    for (const [line, hasRun] of here.entries()) if (hasRun) this.#hasRun[line] = 1
  }

  /** The first line that begins at the offset or later. */
  #from(offset: number): number {
    let [low, high] = [0, this.#starts.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if ((this.#starts[middle] as number) >= offset) high = middle
      else low = middle + 1
    }
    return low
  }
}
