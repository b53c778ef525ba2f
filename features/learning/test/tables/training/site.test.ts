// The survey and the fit, with sites in memory.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { type Table, tableOfRows } from '@myelin/tables'
import type { Question, Setup } from '../../../src/tables/questions.ts'
import { surveyExactly } from '../../../src/tables/survey/exact-survey.ts'
import { divisionOf, Fit } from '../../../src/tables/training/fit.ts'
import { noiseDelta, PassAccount } from '../../../src/tables/training/pass-account.ts'
import { TaskAccount } from '../../../src/task-account.ts'
import { alone, madeUp, setupOf, siteOf, sumOver } from './sites.ts'

async function surveyed(tables: readonly Table[], setup: Setup) {
  const sites = tables.map((table) => siteOf(table))
  for (const site of sites) await site.setUp(setup)
  return { sites, ...(await surveyExactly(sumOver(sites), setup, {})) }
}

test('sites with other orders, categories and gaps agree on what the pooled rows have', async () => {
  const east = [
    { age: 1e9 + 1, town: 'Köln', sick: 'True', id: 'a', same: 1 },
    { age: 1e9 + 3, town: 'Köln', sick: 'False', id: 'b', same: 1 },
    { age: 50, town: 'Köln', sick: null, id: 'c', same: 1 },
  ]
  const west = [
    { same: 1, id: 'd', sick: 'True', town: 'Lyon', age: null },
    { same: 1, id: 'e', sick: 'FALSE', town: 'Lyon', age: 1e9 + 5 },
    { same: 1, id: 'f', sick: 'False', town: 'Metz', age: 1e9 + 7 },
  ]
  const { schema, rows, notes } = await surveyed(
    [tableOfRows('east', east), tableOfRows('west', west)],
    setupOf(['age', 'id', 'same', 'town', 'sick']),
  )
  assert.deepEqual(schema, {
    inputs: [
      {
        kind: 'number',
        name: 'age',
        mean: 1e9 + 4,
        scale: Math.sqrt(5),
        hasGaps: true,
        range: [1e9 - 5, 1e9 + 13],
        bound: 3,
      },
      { kind: 'category', name: 'town', categories: ['Köln', 'Lyon'] },
    ],
    target: { kind: 'classes', name: 'sick', classes: ['False', 'True'] },
  })
  assert.equal(rows, 5)
  assert.deepEqual(
    notes.map((note) => note.split('"')[1]),
    ['id', 'same'],
  )
})

test('a text among numbers is refused with its place, and the coordinator hears only the column', async () => {
  const table = madeUp('a.csv', 30, (_, at) => ({ dose: at === 20 ? '<0.5' : at, y: at % 2 }))
  const places: string[] = []
  const site = siteOf(table, { onDoubt: (place) => places.push(place) })
  const setup = setupOf(['dose', 'y'])
  await site.setUp(setup)
  await assert.rejects(surveyExactly(sumOver([site]), setup, {}), {
    message: /^the column "dose" has a text among numbers \D*$/,
  })
  assert.deepEqual(places, ['a.csv, line 21, column "dose": "<0.5"'])
  const texts = madeUp('b.csv', 30, (_, at) => ({ dose: 'low', y: at % 2 }))
  const numbers = madeUp('c.csv', 30, (_, at) => ({ dose: at, y: at % 2 }))
  await assert.rejects(
    surveyed([texts, numbers], setupOf(['dose', 'y'])),
    /"dose" has a text among numbers/,
  )
})

test('a network is chosen where a line cannot do, though each site has one class', {
  tags: ['slow'],
}, async () => {
  const tables = [1, -1].map((sign) =>
    madeUp('site', 200 + 100 * sign, (random) => {
      const [a, b] = [random.normal(), Math.abs(random.normal())]
      return { a, b: sign * Math.sign(a) * b, y: sign }
    }),
  )
  const setup = setupOf(['a', 'b', 'y'])
  const { sites, schema, rows } = await surveyed(tables, setup)
  const layout = { schema, ...divisionOf(rows, false) }
  for (const site of sites) await site.setUp({ ...setup, layout })
  const fit = new Fit({ layout, rows, rounds: 3, seed: 1, noise: 0 }, sumOver(sites))
  for (const round of [1, 2, 3]) await fit.round(round)
  const { chosen, quality } = await fit.choose()
  assert.ok(chosen.hidden > 0 && quality!.metrics.accuracy! > 0.93, JSON.stringify(quality))
})

const withBudget = setupOf(['x', 'kind', 'y'], { hasBudget: true })
const layout = {
  parts: 1,
  heldOutShare: 0,
  schema: {
    inputs: [{ kind: 'number', name: 'x', mean: 0, scale: 1, hasGaps: false }],
    target: { kind: 'number', name: 'y', mean: 0, scale: 1 },
  },
} as const
const usual = Array.from({ length: 200 }, (_, at) => ({ x: at / 9, kind: 'usual', y: at % 7 }))
const outlier = { x: -1e20, kind: 'secret', y: 1e9 }
const noisyQuestions: readonly (readonly [Setup, Question])[] = [
  [withBudget, { kind: 'magnitudes', numbers: new Float64Array() }],
  [withBudget, { kind: 'offsets', numbers: Float64Array.of(0, 1e-9, 0, 0, 0, 0, 5, 1, 0) }],
  [withBudget, { kind: 'distances', numbers: Float64Array.of(0, 1e-9, 0, 0, 0, 0, 5, 1, 0) }],
  [
    { ...withBudget, layout },
    { kind: 'gradients', hidden: '0', numbers: Float64Array.of(3, 1) },
  ],
  [
    { ...withBudget, layout },
    { kind: 'gradients', hidden: '0', numbers: Float64Array.of(1e38, 1) },
  ],
  [
    {
      ...withBudget,
      layout: {
        ...layout,
        schema: {
          ...layout.schema,
          target: { kind: 'classes', name: 'kind', classes: ['usual', 'secret'], isUnbiased: true },
        },
      },
    },
    { kind: 'gradients', hidden: '0', numbers: Float64Array.of(-1, 1, 0, 0) },
  ],
]

test('with a budget, one row changes no answer by more than the deviation of its noise at 1', {
  tags: ['slow'],
}, async () => {
  for (const [setup, question] of noisyQuestions) {
    const [without, within] = [usual, [...usual, outlier]].map((rows) =>
      siteOf(tableOfRows('t', rows)),
    )
    await Promise.all([without!.setUp(setup), within!.setUp(setup)])
    const exact = { ...question, noise: 1e-12 }
    const [a, b] = [await without!.answer(exact, alone), await within!.answer(exact, alone)]
    const errors: number[] = []
    while (errors.length < 2000)
      errors.push(
        ...(await without!.answer({ ...question, noise: 1 }, alone)).map((one, at) => one - a[at]!),
      )
    const deviation = Math.hypot(...errors) / Math.sqrt(errors.length)
    const change = Math.hypot(...a.map((one, at) => one - b[at]!))
    assert.ok(change < 1.15 * deviation, `${question.kind}: ${change} against ${deviation}`)
  }
})

test('with a budget, a site gives no exact answer and no rare label', async () => {
  const site = siteOf(tableOfRows('t', [...usual, outlier]))
  await site.setUp(withBudget)
  const numbers = Float64Array.of(1)
  for (const kind of ['forms', 'ranks', 'moments', 'label-sizes', 'magnitudes'] as const)
    await assert.rejects(site.answer({ kind, numbers }, alone), /lacks the noise/)
  // The options of reading are free only when nothing else is asked, and units are never given.
  const lists = (...all: number[]) =>
    ({ kind: 'label-sizes', numbers: Float64Array.from(all) }) as const
  await assert.rejects(site.answer(lists(-1, 1), alone), /lacks the noise/)
  await assert.rejects(site.answer({ ...lists(3), noise: 1 }, alone), /names no column/)
  for (const kind of ['forms', 'ranks', 'moments'] as const)
    await assert.rejects(site.answer({ kind, numbers, noise: 1 }, alone), /cannot answer/)
  assert.deepEqual(
    [...(await site.answer({ kind: 'label-sizes', numbers, noise: 2 }, alone))],
    [1, 0, 0],
  )
})

test('a site with a budget of its own pays for each pass, and stops when that is used up', async () => {
  const account = await TaskAccount.open({ epsilon: 1, delta: noiseDelta })
  const site = siteOf(tableOfRows('t', usual), {
    account: new PassAccount(account),
    random: systemRandom,
  })
  await assert.rejects(site.setUp(setupOf(['x', 'y'])), /started without --epsilon/)
  await site.setUp({ ...withBudget, layout: { ...layout, parts: 2 } })
  const ask = (part: number) =>
    site.answer(
      { kind: 'gradients', hidden: '0', numbers: Float64Array.of(0, 0), noise: 6, part },
      alone,
    )
  for (const part of [0, 1, 1, 0]) await ask(part)
  assert.deepEqual(account.uses, [{ rate: 1, steps: 2, noise: 6 }])
  await assert.rejects(ask(0), /would exceed the budget/)
})

test('with a budget, each setup has a secret of its own for dividing the rows', async () => {
  const asked = new Set<string>()
  const secretFor = async (setup: string) => {
    if (!setup.startsWith('rows ')) asked.add(setup)
    return new Uint8Array(16)
  }
  const site = siteOf(tableOfRows('t', usual), { secretFor })
  for (const parts of [1, 2, 1]) await site.setUp({ ...withBudget, layout: { ...layout, parts } })
  assert.equal(asked.size, 2)
})

test('classes in two spellings are refused, and doubtful categories are named', async () => {
  const rowOf = (_: unknown, at: number) => ({
    day: `2024-03-${at % 30}`,
    smokes: ['True', 1, 0][at % 3],
    y: at % 2,
    state: ['sick', 'Sick', 'well'][at % 3],
  })
  const survey = (...columns: string[]) => surveyed([madeUp('t', 90, rowOf)], setupOf(columns))
  await assert.rejects(survey('smokes', 'state'), /has both "Sick" and "sick"/)
  const { notes } = await survey('day', 'smokes', 'y')
  assert.match(
    notes.join('\n'),
    /"1" and "True" count as different.*\nin "day", cells that are no dates count as empty: 3/,
  )
})

test('a site whose classes the training does not know is not left out in silence', async () => {
  const target = { kind: 'classes', name: 'kind', classes: ['common', 'secret'] } as const
  const setup = { ...withBudget, layout: { ...layout, schema: { ...layout.schema, target } } }
  const table = tableOfRows('t', [...usual, outlier])
  await assert.rejects(siteOf(table).setUp(setup), /200 of its 201 rows have a target/)
  const notes: string[] = []
  const account = new PassAccount(await TaskAccount.open({ epsilon: 1, delta: noiseDelta }))
  await siteOf(table, { account, onNote: (note) => notes.push(note) }).setUp(setup)
  assert.match(notes.join(), /200 of its 201 rows/)
})
