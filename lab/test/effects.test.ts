// The rules by which the stage `effects` accepts a difference between releases.

import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { test } from 'node:test'
import { faultsOf, strayRows } from '../releases/comparison.ts'
import { type Difference, differences } from '../releases/differences.ts'
import { programsFolder } from '../releases/run-program.ts'

const run = (effects: string, stderr = '') => ({ effects, stderr, hasEnded: true })
const row: Difference = {
  from: ['c2a899d3'],
  programs: ['pay.mjs'],
  program: 'pays',
  now: 'It pays twice.',
  remedy: 'Set `once`.',
  warning: 'PAYS_TWICE',
  options: { once: true },
}
const documented = {
  program: 'pay.mjs',
  release: 'c2a899d3',
  before: run('once'),
  now: run('twice', 'PAYS_TWICE'),
  rerun: async () => run('once'),
} as const

test('a difference needs its row, one warning, and an option that undoes it', async () => {
  assert.deepEqual(await faultsOf(documented, [row]), [])
  for (const [change, fault] of [
    [{ release: '4a23c4cd' }, /has other effects:/],
    [{ now: run('twice') }, /PAYS_TWICE 0 times/],
    [{ now: run('twice', 'PAYS_TWICE PAYS_TWICE') }, /PAYS_TWICE 2 times/],
    [{ now: run('once') }, /has the same effects/],
    [{ rerun: async () => run('twice') }, /other effects with its option/],
    [{ before: { ...run(''), hasEnded: false } }, /has not run to its end/],
  ] as const)
    assert.match(`${await faultsOf({ ...documented, ...change }, [row])}`, fault)
})

test('each documented difference has its programs', () => {
  assert.deepEqual([...strayRows(readdirSync(programsFolder), differences)], [])
  assert.match([...strayRows([], [row])].join(), /pay.mjs, which does not exist/)
})
