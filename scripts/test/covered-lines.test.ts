import assert from 'node:assert/strict'
import { test } from 'node:test'
import { coveredLines, linesOfCode, missedRanges } from '../coverage/covered-lines.ts'

const source = `// A comment.
interface Size {
  readonly bytes: number
}

/**
 * Another.
 */
export function sign(size: number): number {
  if (size < 0) {
    return -1
  }
  return 1
}
`
const range = (from: string, to: string, count: number) => ({
  startOffset: source.indexOf(from),
  endOffset: source.indexOf(to),
  count,
})

test('only code counts, by its innermost range', () => {
  const whole = { startOffset: 0, endOffset: source.length, count: 1 }
  const ranges = [range('{\n    return -1', 'return 1', 0), whole]
  const lines = coveredLines(linesOfCode(source), ranges).map(({ line }) => line)
  assert.deepEqual(lines, [9, 10, 13])
})

test('a range of missed lines reaches across what is no code', () => {
  assert.equal(missedRanges(linesOfCode(source), new Set([10])), '9 11-13')
})
