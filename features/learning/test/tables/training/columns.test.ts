// What the columns of ordinary tables are taken for, and what the model makes of new rows.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { shareOf } from '../../../src/feature/tables/join-tables.ts'
import { type NumberColumn, predict, predictRows, tableOfRows } from '../../../src/tables/index.ts'
import { inputNames } from '../../../src/tables/schema.ts'
import { gatherLabels } from '../../../src/tables/survey/labels.ts'
import { robustSum } from '../../../src/tables/training/robust-sum.ts'
import { alone, madeUp, planned, setupOf, siteOf, trained } from './sites.ts'

const slow = { tags: ['slow'] }
const hourOf = (at: number) => new Date(Date.UTC(2024, 0, 1, at))

for (const epsilon of [undefined, 20]) {
  const how = epsilon ? 'with a budget' : 'without a budget'

  test(
    `${how}, an input of many orders of magnitude is learned along all of them`,
    slow,
    async () => {
      const table = madeUp('t', 2000, (random) => {
        const y = random.normal()
        return { x: Math.exp(3 * y), y }
      })
      const { model } = await trained([table], { epsilon, rounds: epsilon ? 10 : 2 })
      const predictions = await predictRows(
        model,
        [-1, 0, 1].map((y) => ({ x: Math.exp(3 * y) })),
      )
      for (const [at, { prediction }] of predictions.entries())
        assert.ok(Math.abs(Number(prediction) - (at - 1)) < 0.35, `${prediction}`)
    },
  )

  test(`${how}, ids are left out and measurements stay`, slow, async () => {
    const table = madeUp('t', 3000, (random, at) => ({
      n: 500 + at,
      gapped: 1e9 + 1e4 * at + random.below(1e4),
      PatientId: random.below(1e9),
      hash: `${random.below(2 ** 31).toString(16)}`,
      ticket: `${at % 4 ? '' : 'PC '}${random.below(1e6)}`,
      shop_id: at % 5,
      income: random.below(200_000),
      sorted: at / 7,
      y: random.normal(),
    }))
    const { schema } = await planned([table], { epsilon })
    assert.deepEqual(
      schema.inputs.map(({ name, kind }) => `${name} ${kind}`),
      ['shop_id category', 'income number', 'sorted number'],
    )
    assert.equal(inputNames((await planned([table], { epsilon, numeric: ['n'] })).schema)[0], 'n')
  })

  test(
    `${how}, times, money and dashes are learned at sites that write them differently`,
    slow,
    async () => {
      const tables = [
        ['en-US', 'EUR'],
        ['de-DE', 'EUR'],
      ].map(([locale, currency], site) => {
        const money = new Intl.NumberFormat(locale, {
          style: 'currency',
          currency,
          currencySign: 'accounting',
        })
        const clock = new Intl.DateTimeFormat(locale, {
          dateStyle: 'short',
          timeStyle: 'short',
          timeZone: 'UTC',
        })
        return madeUp('t', 2000 + site, (random, at) => {
          const [cost, level] = [1000 * random.normal(), at % 3 ? 0 : random.normal()]
          const y = cost / 1000 + level + 2 * Math.cos((at * Math.PI) / 12)
          return {
            seen: clock.format(hourOf(at)),
            cost: money.format(cost),
            level: level || '-',
            y,
          }
        })
      })
      const { model } = await trained(tables, { epsilon, rounds: 10, activation: 'none' })
      const rows = [
        { seen: hourOf(960), cost: '€1,000.00', level: 1 },
        { seen: '2/3/24 12:00', cost: -1000, level: 'n.d.' },
      ]
      const predictions = await predictRows(model, rows)
      assert.deepEqual(
        predictions.map(({ prediction }) => Math.round(Number(prediction))),
        [4, -3],
      )
    },
  )

  test(
    `${how}, the model keeps the markers of a site, and counts values far from its training`,
    slow,
    async () => {
      const table = madeUp('t', 500, (random, at) => ({
        x: at % 9 ? random.normal() : null,
        y: random.normal(),
      }))
      const { model } = await trained([{ ...table, rules: { missing: ['-77', 'refused'] } }], {
        epsilon,
        rounds: 1,
      })
      const rows = [null, '-77.0', 'refused', 1e9].map((x) => ({ x }))
      const [batch] = await Array.fromAsync(predict(model, tableOfRows('new', rows)))
      const [empty, ...marked] = batch!.predictions.slice(0, 3)
      assert.deepEqual([marked, batch!.farCells], [[empty, empty], [1]])
    },
  )
}

test('row numbers are found in any order', slow, async () => {
  const table = madeUp('t', 101, (random, at) => ({
    n: (37 * at) % 101,
    x: random.normal(),
    y: at % 2,
  }))
  assert.deepEqual(inputNames((await planned([table])).schema), ['x'])
})

test('a doubtful column that can be texts gets a note, and no refusal', slow, async () => {
  const table = madeUp('t', 3000, (random, at) => ({
    x: random.normal(),
    month: `01/0${1 + (at % 9)}/${2000 + (at % 20)}`,
    quarter: `01/0${1 + 3 * (at % 3)}/2024`,
    level: at % 3 === 0 ? at / 7 : '<0.5',
    fee: `${at % 2 ? 'USD' : 'EUR'} ${at}`,
    y: at % 2,
  }))
  const { schema, notes } = await planned([table])
  assert.deepEqual(inputNames(schema), ['x', 'quarter', 'level'])
  assert.match(
    notes.join(),
    /"month" is left out.*"month".*--date-order.*"level".*--numeric.*"fee".*units/,
  )
  assert.match((await planned([table], { epsilon: 8 })).notes.join(), /"month".*--date-order/)
  const prices = madeUp('t', 40, (_, at) => ({ x: at % 3, fee: `${'$€'[at % 2]}${at}`, y: at % 2 }))
  await assert.rejects(planned([prices]), /"fee" has the units/)
})

test('one refusal names all doubtful columns of all sites', slow, async () => {
  const tables = ['$', '€'].map((sign, site) =>
    madeUp('t', 40, (_, at) => ({
      a: at === 3 && site ? 'high' : at / 2,
      b: at === 3 && !site ? '<1' : at / 2,
      cost: `${sign}${at}`,
      day: `01/0${1 + (at % 9)}/2024`,
      y: at,
    })),
  )
  await assert.rejects(
    planned(tables),
    /"a", "b" have a text.*"cost" has the units "\$" and "€".*"day" has dates.*--date-order/,
  )
  const told = tables.map((table) => ({ ...table, rules: { dateOrder: 'day-first' } as const }))
  const { schema } = await planned(told, { numeric: ['a', 'b', 'cost'] })
  assert.deepEqual((schema.inputs[3] as NumberColumn).date, { order: 'day-first' })
})

test(
  'wrong cells and markers do not rule the scaling, and a long tail is not cut',
  slow,
  async () => {
    const table = madeUp('t', 20_000, (random, at) => ({
      wrong: at === 19_000 ? 1e12 : random.normal(),
      marked: at % 10 ? random.normal() : -999,
      sparse: at === 7 ? 1e7 : Number(at % 100 === 0),
      flag: Number(at === 15_000),
      y: Math.exp(2 * random.normal()),
    }))
    const { schema, notes } = await planned([table])
    for (const { mean, scale } of schema.inputs.slice(0, 2) as NumberColumn[])
      assert.ok(Math.abs(mean) < 0.05 && Math.abs(scale - 1) < 0.05, `${mean} ${scale}`)
    assert.deepEqual(
      notes.map((note) => note.split('"')[1]),
      ['wrong', 'marked', 'sparse'],
    )
  },
)

test(
  'the edges of bins are the quantiles of the pooled rows, also of sorted files',
  slow,
  async () => {
    // Together, the sites have the squares of 0 to 1.
    const tables = [
      [0, 27_000],
      [27_000, 3_000],
    ].map(([first = 0, count = 0]) =>
      madeUp('t', count, (_, at) => ({ x: ((first + at) / 30_000) ** 2, y: at })),
    )
    const { edges = [] } = (await planned(tables)).schema.inputs[0] as NumberColumn
    assert.equal(edges.length, 17)
    for (const [at, edge] of edges.entries())
      assert.ok(Math.abs(Math.sqrt(edge) - (0.02 + 0.06 * at)) < 0.02, `${edges}`)
  },
)

test('a site is told if its values lie apart from those of the others', slow, async () => {
  const tables = [1, 100].map((unit) =>
    madeUp('t', 100, (random) => ({
      height: unit * (1.7 + random.normal() / 10),
      y: random.normal(),
    })),
  )
  assert.match((await planned(tables)).told.join(), /"height".*one unit/)
})

test('codes that are the same number stay different classes', slow, async () => {
  const table = madeUp('t', 90, (_, at) => ({
    x: `k${at % 3}`,
    y: ['1.1', '1.10', at % 2 ? '2' : '2.0'][at % 3],
  }))
  const { model } = await trained([table], { categorical: ['y'] })
  const predictions = await predictRows(
    model,
    ['k0', 'k1', 'k2'].map((x) => ({ x })),
  )
  assert.deepEqual(
    predictions.map(({ prediction }) => prediction),
    [1.1, '1.10', 2],
  )
})

test('numbers that repeat are no ids, however they are sorted and dealt', slow, async () => {
  const tableOf = (rows: number, doseOf: (at: number) => number) =>
    madeUp('t', rows, (random, at) => ({ dose: doseOf(at), x: random.normal(), y: at / 7 }))
  const sorted = tableOf(300, (at) => Math.floor(at / 3))
  const dealt = [1, 2, 3].map((site) => shareOf(sorted, `${site}/3:pairs`))
  for (const tables of [dealt, [tableOf(5000, (at) => at % 2500)]])
    assert.deepEqual(inputNames((await planned(tables)).schema), ['dose', 'x'])
})

test('a site is told when the marker of another one empties its cells', slow, async () => {
  const table = madeUp('t', 40, (_, at) => ({ children: at % 4, y: at }))
  const other = madeUp('t', 40, (_, at) => ({ children: at % 4 || null, y: at }))
  const { told } = await planned([table, { ...other, rules: { missing: ['0'] } }])
  assert.deepEqual(told, [
    'in "children", cells count as empty by the --missing of another site: 10',
  ])
})

test('a prediction counts the cells that it cannot read', slow, async () => {
  const table = madeUp('t', 40, (_, at) => ({ day: at ? hourOf(24 * at) : 'pending', y: at }))
  const { model } = await trained([table], { activation: 'none' })
  const rows = [45_322, null, '-', hourOf(48)].map((day) => ({ day }))
  const [batch] = await Array.fromAsync(predict(model, tableOfRows('new', rows)))
  assert.equal(batch?.unknownCells[0], 1)
})

test('milliwatts are no megawatts', slow, () =>
  assert.rejects(
    planned([madeUp('t', 40, (_, at) => ({ x: `${at} ${'mM'[at % 2]}W`, y: at }))]),
    /units "MW" and "mW"/,
  ),
)

test('a robust survey asks again for labels that no site could list', slow, async () => {
  using site = siteOf(madeUp('t', 4, (_, at) => ({ x: at, y: 'a' })))
  await site.setUp(setupOf(['x', 'y']))
  const sum = robustSum(async (question) => {
    const answer = await site.answer(question, alone)
    if (question.kind === 'labels' && question.numbers[3] === 0) answer.fill(2)
    return [answer, answer.slice(), answer.slice()]
  }, 'median')
  assert.equal((await gatherLabels(sum, [1])).get(1)?.get('a'), 12)
})

test('a category in another letter case or with other spaces is that category', slow, async () => {
  const wards = ['new york', 'New York', 'new york', 'south', 'SOUTH', 'south']
  const table = madeUp('t', 300, (random, at) => ({
    ward: wards[at % 6]!,
    y: (at % 6 < 3 ? 10 : 0) + random.normal() / 10,
  }))
  assert.match((await planned([table], {})).notes.join(), /are one category; --categorical/)
  const { model } = await trained([table], { rounds: 2 })
  assert.deepEqual(model.schema.inputs, [
    { kind: 'category', name: 'ward', categories: ['new york', 'south'] },
  ])
  const rows = ['new york', 'NEW  York', 'NewYork'].map((ward) => ({ ward }))
  const [exact, ...others] = await predictRows(model, rows)
  assert.deepEqual(others, [exact, exact])
  const apart = [{ kind: 'category', name: 'ward', categories: ['Aa', 'aa'] }] as const
  const genes = { ...model, schema: { ...model.schema, inputs: apart } }
  const [one, other] = await predictRows(genes, [{ ward: 'Aa' }, { ward: 'aa' }])
  assert.notDeepEqual(one, other)
  await assert.rejects(predictRows(genes, [{ ward: 'AA' }]), /"AA" may be "Aa" or "aa"/)
})
