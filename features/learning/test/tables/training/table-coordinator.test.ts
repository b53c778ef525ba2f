// What a coordinator stores, and what its sites hear, when a training goes wrong.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyBytes, type Store } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import type { TablePlan } from '../../../src/tables/training/fit-plan.ts'
import {
  bytesOfNumbers,
  questionOf,
  setupOf,
  taskKinds,
} from '../../../src/tables/training/protocol.ts'
import {
  runTableCoordinator,
  type TableCoordinatorOptions,
} from '../../../src/tables/training/table-coordinator.ts'
import { siteLine } from './site-line.ts'
import { alone, madeUp, siteOf } from './sites.ts'

const slow = { tags: ['slow'] }

function training(names = 'ab', wishes: Partial<TablePlan> = {}, headers: string[][] = []) {
  const tableOf = ([x = 'x', y = 'y', ...more]: string[] = []) =>
    madeUp('t', 60, (random, at) => ({
      [x]: at,
      [y]: 2 * at + random.between(0, 1),
      ...Object.fromEntries(more.map((name) => [name, at % 7])),
    }))
  const sites = new Map(Array.from(names, (name, at) => [name, siteOf(tableOf(headers[at]))]))
  const withModel: string[] = []
  const line = siteLine(names, async (name, { kind, parameters, body }) => {
    assert.ok(line.present.has(name), 'it is away')
    if (kind === taskKinds.setup) await sites.get(name)!.setUp(setupOf(body))
    if (kind === taskKinds.model) withModel.push(name)
    if (kind !== taskKinds.sum) return emptyBytes
    const question = questionOf({ taskId: '', parameters, weights: body }, `${parameters.setup}`)
    return bytesOfNumbers(await sites.get(name)!.answer(question, alone))
  })
  for (const [at, columns] of headers.entries()) line.present.set(names[at]!, { columns })
  const plan = {
    target: 'y',
    sites: names.length,
    rounds: 3,
    seed: 1,
    ignore: [],
    categorical: [],
    isPrivate: false,
    ...wishes,
  }
  const train = (more: Partial<TableCoordinatorOptions> = {}) =>
    line.run(
      runTableCoordinator({
        ...line.parts,
        plan,
        store: memoryStore(),
        gatherMs: 5000,
        ownSites: 0,
        ...more,
      }),
    )
  return { ...line, withModel, train }
}

/** Returns a store that has taken so many checkpoints before its training failed. */
async function stoppedAfter(checkpoints: number): Promise<Store> {
  const [store, { withModel, failures, train }] = [memoryStore(), training()]
  let left = checkpoints
  const put: Store['put'] = (...given) =>
    left-- > 0 ? store.put(...given) : assert.fail('no room')
  await assert.rejects(train({ store: { ...store, put } }), /no room/)
  assert.deepEqual([withModel, failures], [[], []])
  return store
}

test('the sites and the user may write the names of columns in any letter case', async () => {
  const headers = [
    ['AGE', 'Days', 'id'],
    ['Age', 'days', 'ID'],
    ['Age', 'days', 'Id'],
  ]
  const wishes = { target: 'DAYS', ignore: ['iD'], numeric: ['age'] }
  const { schema } = (await training('abc', wishes, headers).train()).model
  assert.deepEqual([schema.inputs.map(({ name }) => name), schema.target.name], [['Age'], 'days'])
})

test('columns that differ only in letter case need their exact names', async () => {
  const both = ['x', 'ab', 'AB']
  const { schema } = (await training('ab', { target: 'ab', numeric: ['X'] }, [both, both]).train())
    .model
  assert.deepEqual([schema.inputs.map(({ name }) => name), schema.target.name], [['AB', 'x'], 'ab'])
  const refused = (wishes: Partial<TablePlan>, other: string[], message: RegExp) =>
    assert.rejects(training('ab', wishes, [both, other]).train(), message)
  await refused({ target: 'Ab' }, both, /unclear whether "ab" or "AB" is the column "Ab"/)
  await refused({ target: 'ab' }, ['x', 'Ab'], /has no column/)
  await refused({ target: 'x', ignore: ['X'] }, both, /cannot be ignored/)
})

test('a training gives the same model, at whichever checkpoint it was stopped', slow, async () => {
  const { model } = await training().train()
  for (const checkpoints of [0, 1, 2, 3])
    assert.deepEqual(
      (await training().train({ store: await stoppedAfter(checkpoints) })).model,
      model,
    )
})

test(
  'a site that takes the place of another is noted, and none counts as missing',
  slow,
  async () => {
    const { report } = await training('ac').train({ store: await stoppedAfter(2) })
    assert.match(report.notes.join(), /in round 2, a site was replaced/)
    assert.deepEqual(
      report.rounds.map(({ updates }) => updates),
      [2, 2, 2],
    )
  },
)

test('a checkpoint without its privacy account gets no new budget', slow, async () => {
  await assert.rejects(
    training('ab', { epsilon: 1 }).train({ store: await stoppedAfter(1) }),
    /privacy account .* is missing/,
  )
})

test(
  'sites hear of a model only after it is stored, and one that misses it is named',
  slow,
  async () => {
    const { present, withModel, notes, train } = training()
    const storeThat = (beforeReport: () => unknown): Store => {
      const store = memoryStore()
      const put: Store['put'] = async (key, value) => {
        if (key === 'report.json') beforeReport()
        await store.put(key, value)
      }
      return { ...store, put }
    }
    await assert.rejects(train({ store: storeThat(() => assert.fail('no room')) }), /no room/)
    await train({ store: storeThat(() => present.delete('b')) })
    assert.deepEqual(withModel, ['a'])
    assert.match(notes.join(), /^the site "b" .* has not confirmed the model/)
  },
)

for (const [wishes, presence, reason] of [
  [{ ignore: ['z'] }, {}, /no table has a column "z"; they have "x", "y"/],
  [{ ignore: ['x'] }, {}, /no column besides "y"/],
  [{}, { columns: ['x'] }, /"b" .* no column "y"; rename it there$/],
  [{}, { version: 4 }, /"b" .* another version of Myelin \(later than \d/],
] as const)
  test(`all sites are told ${reason}`, slow, async () => {
    const { present, failures, train } = training('ab', wishes)
    present.set('b', presence)
    await assert.rejects(train(), reason)
    assert.deepEqual(
      failures.map((one) => reason.test(`${one}`)),
      [true, true],
    )
  })
