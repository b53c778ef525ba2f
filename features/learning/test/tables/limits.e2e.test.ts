// Each limit of tables: what is just within it works, and what is just beyond it is refused by name.

import assert from 'node:assert/strict'
import { readFileSync, truncateSync } from 'node:fs'
import { test } from 'node:test'
import { readInputFile, readProof } from '@myelin/command'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { assertLimit } from '@myelin/fixtures/tables/assert-limit'
import { tableFolder } from '@myelin/fixtures/tables/saved-table'
import * as fileLimits from '@myelin/tables/limits'
import { decisionOf } from '../../src/feature/tables/decision-options.ts'
import { tableModelFromFile } from '../../src/tables/index.ts'
import * as trainingLimits from '../../src/tables/limits.ts'
import { inputCount } from '../../src/tables/schema.ts'
import { asked, firstCandidates } from '../../src/tables/training/fit.ts'
import {
  bytesOfNumbers,
  numbersOf,
  questionOf,
  taskOf,
} from '../../src/tables/training/protocol.ts'
import { alone, madeUp, planned, setupOf, siteOf } from './training/sites.ts'

const limits = { ...fileLimits, ...trainingLimits }
const save = tableFolder()
const listOf = <Item>(length: number, item: (at: number) => Item) =>
  Array.from({ length }, (_, at) => item(at))

async function trainByCommand(rows: readonly (readonly unknown[])[]): Promise<void> {
  const words = 'swarm --agents 1 --rounds 1 --activation none --target c0 --data'.split(' ')
  const { code, stderr } = await runMyelin([
    ...words,
    save([rows[0]!.map((_, at) => `c${at}`), ...rows].join('\n')),
  ])
  if (code !== 0) throw new Error(stderr)
}

/** Columns of up to 100 categories that make so many inputs. */
function wide(inputs: number, classes: number) {
  const cellsOf = (row: number) =>
    listOf(Math.ceil(inputs / 100), (at) => [
      `c${at}`,
      `v${row % Math.min(100, inputs - 100 * at)}`,
    ])
  return madeUp('t', 500, (_, row) => ({
    ...Object.fromEntries(cellsOf(row)),
    y: `k${row % classes}`,
  }))
}

function sparseFile(bytes: number): string {
  const path = save('')
  truncateSync(path, bytes)
  return path
}

test('the reference states each limit as the code has it', () => {
  const page = readFileSync(
    new URL('../../../../docs/reference/table-limits.md', import.meta.url),
    'utf8',
  )
  const stated = [...page.matchAll(/\| ([\d,e]+)( MiB)? \|.*\| `(\w+)` \|/g)]
  const internal = ['layoutCharsMax', 'shownCharsMax', 'vectorLengthMax', 'partsMax']
  assert.deepEqual(
    Object.fromEntries(
      stated.map(([, digits = '', unit, name]) => [
        name,
        Number(digits.replaceAll(',', '')) * (unit ? 2 ** 20 : 1),
      ]),
    ),
    Object.fromEntries(
      Object.entries(limits).filter(([name]) => name.endsWith('Max') && !internal.includes(name)),
    ),
  )
})

test('a training takes 4,096 columns', () =>
  assertLimit(
    limits.columnsMax,
    (size) => trainByCommand(listOf(8, (row) => listOf(size, (at) => (at < 2 ? row % 2 : '')))),
    /4097 columns, and the limit is 4096/,
  ))

test('a target takes 500 classes', () =>
  assertLimit(
    limits.classesMax,
    (size) => trainByCommand(listOf(size, (row) => [`k${row}`, row % 2])),
    /^Error: [^(]*: its column "c0" has over 500 classes/,
  ))

test('a model takes 4,096 inputs', () =>
  assertLimit(
    limits.inputsMax,
    (size) => planned([wide(size, 2)]),
    /4097 inputs, and the limit is 4096.*"c0" \(100\)/,
  ))

test('the most weights that are accepted fit a question and its answer', () =>
  assertLimit(
    Math.floor(limits.weightsMax / 500) - 1,
    async (size) => {
      const { fit, sites } = await planned([wide(size, 500)], { activation: 'none' })
      const question = questionOf(
        taskOf({ kind: 'gradients', ...asked(firstCandidates(fit)) }, ''),
        '',
      )
      assert.ok(numbersOf(bytesOfNumbers(await sites[0]!.answer(question, alone))))
    },
    /500 classes and 2097 inputs need 1049000 weights/,
  ))

test('classes, numbers and class weights have a size limit', async () => {
  const withCell = (cell: object) =>
    planned([madeUp('t', 8, (_, at) => ({ x: at, y: 'a', ...(at === 0 && { y: 'b', ...cell }) }))])
  await assertLimit(
    limits.labelBytesMax,
    (size) => withCell({ y: 'b'.repeat(size) }),
    /over 254 bytes/,
  )
  await assertLimit(limits.numberMax, (x) => withCell({ x }), /beyond 1e30/, 1e16)
  await assertLimit(
    limits.classWeightMax,
    (size) => decisionOf({ 'class-weight': `a=${size}` }),
    /to 1000000/,
  )
})

test('a category too many counts as none, and a numbered class too many makes a regression', async () => {
  for (const more of [0, 1]) {
    const table = madeUp('t', 400, (_, at) => ({
      x: `v${at % (limits.categoriesMax + more)}`,
      y: at % (limits.numberedClassesMax + more),
    }))
    const { schema } = await planned([table])
    assert.deepEqual([inputCount(schema), schema.target.kind], [100, more ? 'number' : 'classes'])
  }
})

test('with a budget, a site names categories among 2,000 different values', () =>
  assertLimit(
    limits.distinctMax,
    async (size) => {
      const site = siteOf(madeUp('t', size, (_, at) => ({ x: `v${at}`, y: 1 })))
      await site.setUp(setupOf(['x', 'y'], { hasBudget: true }))
      await site.answer({ kind: 'label-sizes', numbers: Float64Array.of(0), noise: 1 }, alone)
    },
    /over 2000 different values/,
  ))

test('files of models and proofs have a size limit, also if they have no end', async () => {
  await assertLimit(
    limits.modelBytesMax,
    (size) => readInputFile(sparseFile(size)),
    /too large.*128 MiB/,
  )
  await assertLimit(4 * 2 ** 20, (size) => readProof(sparseFile(size)), /too large.*4 MiB/)
  if (process.platform !== 'win32') assert.throws(() => readProof('/dev/zero'), /too large/)
  assert.match(
    JSON.stringify(tableModelFromFile(new Uint8Array(limits.modelBytesMax + 1))),
    /too large/,
  )
  assert.match(
    (await runMyelin(['learn', 'predict', sparseFile(limits.modelBytesMax + 1), 'a.csv'])).stderr,
    /too large/,
  )
})
