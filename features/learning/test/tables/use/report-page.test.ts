import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Encode } from '@myelin/base'
import { reportPage } from '../../../src/tables/index.ts'
import { reportFromFile } from '../../../src/tables/use/report-file.ts'
import { numberSchema, report } from './samples.ts'

const plotsOf = (page: string) => [...page.matchAll(/aria-label="(.*?)"/g)].map(([, name]) => name)

test('the page has plots of the sites, the rounds and the confusion matrix', () => {
  const page = reportPage(report)
  assert.deepEqual(plotsOf(page), [
    'accuracy of each site, together and alone',
    'accuracy by round',
    'Confusion matrix',
  ])
  const tips = [
    'west, alone: 82.5 %',
    'round 2: 90.0 %, without east',
    'ill, predicted as well: 15',
  ]
  for (const tip of tips) assert.ok(page.includes(`<title>${tip}</title>`), tip)
  assert.doesNotMatch(page, /https?:|src=|href=|NaN|undefined/)
})

test('texts from tables and peers stay texts', () => {
  const name = '"><script>x'
  const { inputs } = report.schema
  const page = reportPage({
    ...report,
    schema: {
      inputs: inputs.map((input) => ({ ...input, name })),
      target: { kind: 'classes', name, classes: [name, name, name] },
    },
    quality: { ...report.quality!, metrics: { [name]: 1 } },
    rounds: report.rounds.map((round) => ({ ...round, missing: [name] })),
    sites: report.sites.map((site) => ({ ...site, name })),
    notes: [name],
  })
  assert.doesNotMatch(page, /<script/)
  assert.match(page, /&#60;script&#62;/)
})

test('one round, an R² below zero and missing figures give a whole page', () => {
  const { quality: _, ...rest } = { ...report, schema: numberSchema }
  const together = { rows: 5, metrics: { r2: -3, rmse: 2 } }
  const rounds = [{ round: 1, updates: 1, missing: [], metrics: together.metrics }]
  const poor = reportPage({ ...rest, rounds, sites: [{ name: 'a', rows: 25, together }] })
  assert.deepEqual(plotsOf(poor), ['R² of each site, together and alone', 'R² by round'])
  assert.doesNotMatch(poor, /NaN|Infinity|undefined|="-/)
  assert.deepEqual(plotsOf(reportPage({ ...rest, rounds: [], sites: [] })), [])
})

test('a stored report is read only if it is whole', () => {
  const read = (value: unknown) => reportFromFile(utf8Encode(JSON.stringify(value)))
  assert.deepEqual(read(report), report)
  const changes = [
    { sites: [{}] },
    { rounds: [null] },
    { shape: ['<b>'] },
    { quality: { rows: 1 } },
  ]
  for (const change of changes) assert.equal(read({ ...report, ...change }), undefined)
})
