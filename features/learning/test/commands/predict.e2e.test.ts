// The commands that use a model for tables.

import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { verifies } from '@myelin/testkit'
import { accountsIn } from '../../src/feature/training-folder.ts'
import { reportPage, tableModelToFile, tableModelToOnnx } from '../../src/tables/index.ts'
import { daysModel, outcomeModel, report } from '../tables/use/samples.ts'

const folder = mkdtempSync(join(tmpdir(), 'myelin-predict-'))
after(() => rmSync(folder, { recursive: true }))

function file(name: string, content: string | Uint8Array): string {
  writeFileSync(join(folder, name), content)
  return join(folder, name)
}

const days = file('days.safetensors', tableModelToFile(daysModel))
const outcome = file('model.safetensors', tableModelToFile(outcomeModel))
const header = 'id;smokes;dose;ward;age'
const rows = file('rows.csv', `${header}\n007;TRUE;0,5;moon;40,5\n=A1;FALSE;-1,25;süd;\n`)
const predict = (...words: string[]) => runMyelin(['learn', 'predict', ...words])

async function assertRefused(words: string[], message: RegExp): Promise<void> {
  const { code, stdout, stderr } = await runMyelin(['learn', ...words])
  assert.match(stderr, message)
  assert.deepEqual([code === 0, stdout], [false, ''])
}

test('rows are printed as CSV with their prediction, and texts stay texts', async () => {
  const { code, stdout, stderr } = await predict(outcome, rows)
  assert.deepEqual(stdout.split('\n'), [
    'id,smokes,dose,ward,age,prediction',
    '007,TRUE,0.5,moon,40.5,well',
    "'=A1,FALSE,-1.25,süd,,'=1+1",
    '',
  ])
  assert.match(stderr, /^warning: .* category in 1 cell of column "ward".*\n$/)
  assert.equal(code, 0)
})

test('with --json, many rows are one array', async () => {
  const lines = Array.from({ length: 30_000 }, (_, at) => `${at};True;1;north;${at % 2 ? 60 : 40}`)
  const many = file('many.csv', [header, ...lines].join('\n'))
  const { stdout } = await predict(outcome, many, '--json', '--probabilities', '--column', 'p')
  const printed = JSON.parse(stdout)
  assert.equal(printed.length, 30_000)
  assert.deepEqual(printed.at(-1), {
    id: 29_999,
    smokes: 'True',
    dose: 1,
    ward: 'north',
    age: 60,
    p: 'ill',
    p_well: 0.09003057,
    p_ill: 0.665241,
    'p_=1+1': 0.2447285,
  })
})

test('what cannot be predicted is refused with its place', async () => {
  const text = file('text.csv', `${header}\n1;True;1;north;40\n2;True;1;north;old\n`)
  await assertRefused(['predict', days, text], /text\.csv, line 3, column "age": "old"/)
  const twice = file('twice.csv', `${header};prediction\n1;True;1;north;40;1\n`)
  await assertRefused(['predict', days, twice], /already has a column "prediction"/)
  await assertRefused(['predict', rows, days], /rows\.csv as the model: .*not a safetensors file/)
})

test('predictions with noise are given out until the budget is spent', async () => {
  verifies('R202')
  const home = join(folder, 'account')
  const noisy = [days, rows, '--epsilon', '0.5', '--budget', '1.5', '--home', home]
  await assertRefused(['predict', ...noisy], /--range/)
  const { stdout, stderr } = await predict(...noisy, '--range=-5:5', '--json')
  assert.match(stderr, /1 of the budget of 1.5 is spent/)
  const answers: { prediction: number }[] = JSON.parse(stdout)
  assert.deepEqual(
    answers.map(({ prediction }) => Math.abs(prediction) <= 5),
    [true, true],
  )
  await assertRefused(['predict', ...noisy, '--range=-5:5'], /enough for 1 of 2 rows/)
  assert.deepEqual(await accountsIn(home), ['prediction-account.json'])
})

test('a training on tables is exported once it has ended', async () => {
  const record = { version: 1, options: { target: 'outcome' }, results: [] }
  const exporting = (name: string) => ['export', join(folder, name), '--home', folder]
  file('training.json', JSON.stringify({ ...record, state: 'stopped' }))
  await assertRefused(exporting('early.onnx'), /has not ended; go on with/)
  assert.ok(!existsSync(join(folder, 'early.onnx')))
  file('training.json', JSON.stringify({ ...record, state: 'ended' }))
  file('report.json', JSON.stringify(report))
  const expected = {
    'out.safetensors': tableModelToFile(outcomeModel),
    'out.onnx': tableModelToOnnx(outcomeModel),
    'out.html': reportPage(report),
  }
  for (const [name, content] of Object.entries(expected)) {
    assert.equal((await runMyelin(['learn', ...exporting(name)])).code, 0)
    assert.deepEqual(readFileSync(join(folder, name)), Buffer.from(content))
  }
})

test('a copied cell is a string unless its number prints as the same text', async () => {
  const lines = ['2.50', '3.25', '4.0', 'NA'].map((fee) => `${fee},True,1,north,40`)
  const fees = file('fees.csv', ['fee,smokes,dose,ward,age', ...lines].join('\n'))
  const feesIn = (json: string) => JSON.parse(json).map(({ fee }: { fee: unknown }) => fee)
  const copied = await predict(days, fees, '--json')
  assert.deepEqual(feesIn(copied.stdout), ['2.50', 3.25, '4.0', 'NA'])
  assert.equal(copied.stderr, '')
})

test('a model that has learned from dates needs their column, whose cells may be empty', async () => {
  const lines = Array.from({ length: 300 }, (_, at) => {
    const day = new Date(Date.UTC(2024, 0, (at * 29) % 600)).toISOString().slice(0, 10)
    const weight = 10 + ((at * 13) % 80)
    return `${day},${weight},${5 * weight + (at % 3)}`
  })
  const data = file('parcels.csv', ['shipped,weight,fee', ...lines].join('\n'))
  const model = join(folder, 'parcels.safetensors')
  await runMyelin(['swarm', '--agents', '2', '--data', data, '--target', 'fee', '--save', model])
  await assertRefused(['predict', model, file('new.csv', 'weight\n40\n')], /"shipped" is missing/)
  const { stdout } = await predict(model, file('empty.csv', 'shipped,weight\n,40\n'), '--json')
  assert.ok(Math.abs(JSON.parse(stdout)[0].prediction - 201) < 20, stdout)
  const dates = file('dates.csv', 'shipped\n2024-05-17\n')
  await assertRefused(['predict', model, dates], /the column "weight" is missing/)
})
