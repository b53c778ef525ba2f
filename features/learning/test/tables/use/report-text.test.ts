import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reportLines } from '../../../src/tables/use/report-text.ts'
import { numberSchema, report } from './samples.ts'

test('the report shows each site together and alone, and the rounds that lacked one', () => {
  assert.deepEqual(reportLines(report), [
    'A network with a hidden layer of 32 units predicts "outcome" (3 classes) from 4 columns, after 2 rounds.',
    'On 300 held-out rows of all sites: accuracy 90.0 %, loss 0.3.',
    '',
    'column  read as',
    'age     a number with mean 50 and scale 10, some empty',
    'ward    4 categories',
    'dose    a number with mean 0.5 and scale 0.25',
    'smokes  2 categories',
    '',
    'site  rows   held out  accuracy together  accuracy alone',
    'west  1,500  300       90.0 %             82.5 %',
    'east  4      -         -                  -',
    '',
    '"Together" is the model of all sites, and "alone" one that a site trains on its own rows only.',
    'Held-out figures are measured before the chosen model is finally fitted on all rows.',
    'east was missing in round 2.',
    'There was no privacy budget, so the model may reveal something about single rows.',
    'The coordinator saw the updates of each site.',
    '',
    'Note: the column "id" was left out',
  ])
})

test('with a budget, the report states the guarantee and no fit on all rows', () => {
  const privacy = { epsilon: 3, delta: 1e-5 }
  const text = reportLines({ ...report, schema: numberSchema, shape: [9, 1], privacy }).join('\n')
  assert.match(text, /^A linear model predicts "days" \(a number\)/)
  assert.match(text, /ε = 3 and δ = 0.00001/)
  assert.doesNotMatch(text, /finally fitted/)
})

test('names from tables and peers cannot steer a terminal', () => {
  const name = 'a\u001b[2J\nb'
  const lines = reportLines({
    ...report,
    schema: { ...report.schema, target: { ...report.schema.target, name } },
    quality: { rows: 1, metrics: { [name]: 1 } },
    rounds: [{ round: 1, updates: 0, missing: [name], metrics: {} }],
    sites: [{ name, rows: 1 }],
    notes: [name],
  })
  assert.doesNotMatch(lines.join(''), /\p{Cc}/u)
})
