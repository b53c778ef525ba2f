import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CoveredLines } from '../covered-lines.ts'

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

test('only code counts, by its innermost range, and the runs of processes add up', () => {
  const lines = new CoveredLines(source)
  const whole = { startOffset: 0, endOffset: source.length, count: 1 }
  assert.deepEqual([lines.covered, lines.total], [0, 4])
  lines.add([range('{\n    return -1', 'return 1', 0), whole])
  assert.equal(lines.covered, 3)
  lines.add([whole, { ...whole, startOffset: source.indexOf('return 1'), count: 0 }])
  assert.equal(lines.covered, 4)
})
