import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'

/** The collections while 120 MiB arrive in as many ms. The process has a clock and a collector of the test. */
function collections(durationMs: (count: number) => number) {
  const program = `
    import { noteReceived } from ${JSON.stringify(import.meta.resolve('../src/young-garbage.ts'))}
    let [nowMs, count] = [0, 0]
    performance.now = () => nowMs
    globalThis.gc = () => { nowMs += (${durationMs})(++count) }
    for (let i = 0; i < 120; i += 1, nowMs += 1) noteReceived(2 ** 20)
    process.stdout.write(String(count))`
  const words = ['--conditions=@myelin/source', '--input-type=module', '-e', program]
  return Number(execFileSync(process.execPath, words))
}

test('one slow collection does not hold off the next ones', () => {
  assert.equal(
    collections((count) => (count === 10 ? 30 : 0.4)),
    120 / 3,
  )
})

test('a program whose collections are all slow gets few', () => {
  assert.ok(collections(() => 30) <= 5)
})
