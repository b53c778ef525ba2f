// Trainings on tables by the command, with a process for each site.

import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { type RunningMyelin, runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { eventually } from '@myelin/testkit'
import { SeededRandom } from '../../../src/seeded-random.ts'

const towns = ['Köln', 'Lyon', 'Graz']

/** The price is 1000 times the size, and 50,000 more for each place in `towns`. */
function flats(count: number, town?: number): string[][] {
  const random = new SeededRandom(count)
  const rows = Array.from({ length: count }, (_, at) => {
    const [size, place] = [random.between(20, 200).toFixed(1), town ?? at % 3]
    return [size, towns[place]!, `${Math.round(1000 * Number(size)) + 50_000 * place}`]
  })
  return [['size', 'town', 'price'], ...rows]
}

function scene(t: TestContext, files: Record<string, string[][] | Buffer>) {
  const cwd = mkdtempSync(join(tmpdir(), 'myelin-tables-'))
  const started: RunningMyelin[] = []
  t.after(async () => {
    await Promise.all(started.map((one) => one[Symbol.asyncDispose]()))
    rmSync(cwd, { recursive: true, force: true })
  })
  for (const [name, rows] of Object.entries({
    'new.csv': [
      ['town', 'size'],
      ['Graz', '100'],
    ],
    ...files,
  }))
    writeFileSync(join(cwd, name), Buffer.isBuffer(rows) ? rows : `${rows.join('\n')}\n`)
  const run = (line: string) => runMyelin(line.split(' '), { cwd })
  const start = (line: string) => started[started.push(startMyelin(line.split(' '), { cwd })) - 1]!
  const predicted = async (model: string) =>
    Number((await run(`learn predict ${model} new.csv`)).stdout.trim().split(',').at(-1))
  return { cwd, run, start, predicted }
}

async function joinLines(coordinator: RunningMyelin, count: number): Promise<string[]> {
  const found = () => coordinator.lines.flatMap((line) => /learn join \S+/.exec(line) ?? [])
  await eventually(() => found().length === count)
  return found()
}

test('a table gives the same model however it was saved, and the model predicts', async (t) => {
  const rows = flats(300)
  const german = rows.map((row) => row.map((cell) => cell.replace('.', ',')).join(';'))
  const excel = Buffer.from(['Wohnungen;;', ';;', ...german, ''].join('\r\n'), 'latin1')
  const noted = rows.map(
    (row, at) => `${row},${at === 0 ? 'note' : '"two\r\nlines, ""quoted"" too"'}`,
  )
  const marked = Buffer.from(`\ufeff${noted.join('\n\n')}`)
  const files = { 'plain.csv': rows, 'excel.csv': excel, 'marked.csv': marked }
  const { cwd, run, predicted } = scene(t, files)
  const options = { plain: '', excel: ' --encoding windows-1252', marked: ' --ignore note' }
  for (const [name, option] of Object.entries(options)) {
    const words = `--data ${name}.csv${option} --target price --agents 2 --rounds 3 --save ${name}.safetensors`
    const { code, stdout, stderr } = await run(`swarm ${words} --json`)
    assert.equal(code, 0, stdout + stderr)
    const { sites, quality } = JSON.parse(stdout)
    assert.deepEqual(
      sites.map(({ rows }: { rows: number }) => rows),
      [150, 150],
    )
    assert.ok(quality.metrics.r2 > 0.99, stdout)
  }
  const [plain, ...saved] = ['plain', 'excel', 'marked'].map((name) =>
    readFileSync(join(cwd, `${name}.safetensors`)),
  )
  assert.deepEqual(saved, [plain, plain])
  assert.ok(Math.abs((await predicted('plain.safetensors')) - 200_000) < 4_000)
})

test('a private training ends with an error without one of its sites, and goes on when that is back', async (t) => {
  const files = { 'a.csv': flats(400, 0), 'b.csv': flats(60, 1), 'c.csv': flats(40, 2) }
  const { cwd, run, start, predicted } = scene(t, files)
  const first = start('learn start --target price --data a.csv --private --rounds 3')
  const [toB, toC] = await joinLines(first, 2)
  const b = start(`${toB} --data b.csv --private --save b.safetensors`)
  const c = start(`${toC} --data c.csv --home c`)
  await first.line(/^round 1 of 3/)
  first.kill('SIGKILL')
  await first.exit
  c.kill('SIGKILL')
  await c.exit
  const lacking = await run('learn start --wait 1')
  assert.equal(lacking.code, 1, lacking.stderr)
  assert.match(lacking.stderr, /only \d of 3 sites have joined/)
  assert.ok(!existsSync(join(cwd, 'training', 'model.safetensors')))
  const path = join(cwd, 'training', 'table.checkpoint')
  const kept = readFileSync(path, 'utf8')
  writeFileSync(path, kept.replace('"seed":1', '"seed":2'))
  assert.match((await run('learn start')).stderr, /table\.checkpoint is damaged/)
  writeFileSync(path, kept)
  writeFileSync(join(cwd, 'c.csv'), flats(41, 2).join('\n'))
  start('learn join --data c.csv --home c')
  assert.equal(await start('learn start').exit, 0)
  assert.equal(await b.exit, 0)
  assert.match(b.lines.join('\n'), /60 rows from here\ntogether .*\nalone /)
  const report = JSON.parse(readFileSync(join(cwd, 'training', 'report.json'), 'utf8'))
  assert.deepEqual(
    report.sites.map(({ name }: { name: string }) => name),
    ['a'],
  )
  assert.match(report.notes.join(), /^in round \d, the site "c" came back with other rows$/)
  assert.ok(Math.abs((await predicted('b.safetensors')) - 200_000) < 6_000)
})

test('a training waits for a lost site, and with --min-agents the report names it', async (t) => {
  const { run, start } = scene(t, { 'a.csv': flats(90), 'b.csv': flats(60) })
  const first = start('learn start --target price --data a.csv --agents 2 --rounds 30')
  const b = start(`${await joinLines(first, 1)} --data b.csv`)
  await first.line(/^round 1 of 30/)
  b.kill('SIGKILL')
  await first.line(/^waiting for workers: \d of 2/)
  first.kill('SIGTERM')
  await first.exit
  const { code, stdout, stderr } = await run('learn start --min-agents 1 --wait 8')
  assert.equal(code, 0, stderr)
  assert.match(stdout, /b was missing in round/)
})

test('a column that one site lacks ends the training for all, and other options mend it', async (t) => {
  const files = { 'a.csv': flats(90), 'b.csv': flats(60).map(([size, , price]) => [size!, price!]) }
  const { run, start } = scene(t, files)
  for (const [more, code] of [
    ['', 1],
    [' --ignore town', 0],
  ] as const) {
    const coordinator = start(
      `learn start --target price --data a.csv --agents 2 --rounds 1${more}`,
    )
    const site = await run(`${await joinLines(coordinator, 1)} --data b.csv`)
    assert.equal(Math.sign(site.code ?? 1), code, site.stderr)
    assert.equal(Math.sign(Number(await coordinator.exit)), code)
    if (code === 1) assert.match(site.stderr, /the site "b" .* has no column "town"/)
  }
})

test('a training with a budget learns, states it, and spends no more', async (t) => {
  const { cwd, run, predicted } = scene(t, { 'a.csv': flats(6000) })
  const { code, stdout, stderr } = await run(
    'learn start --target price --data a.csv --agents 1 --epsilon 3',
  )
  assert.equal(code, 0, stderr)
  assert.match(stdout, /ε = 3 /)
  assert.match(stdout, /^a +6,?000 /m)
  const { uses } = JSON.parse(readFileSync(join(cwd, 'training', 'privacy-account.json'), 'utf8'))
  const total = uses.reduce(
    (sum: number, { steps, noise }: Record<'steps' | 'noise', number>) => sum + steps / noise ** 2,
    0,
  )
  // Equation 6 of Balle and Wang (2018) gives δ = 5e-6 at ε = 3 for this μ.
  assert.ok(Math.sqrt(total) > 0.68 && Math.sqrt(total) <= 0.6954, `${Math.sqrt(total)}`)
  assert.ok(Math.abs((await predicted('training/model.safetensors')) - 200_000) < 20_000)
})

test('a private training is refused once, with each doubtful column and a cell of it', async (t) => {
  const rows = flats(90)
  rows[4]![0] = 'large'
  rows[5]![2] = 'inf'
  const { code, stderr } = await scene(t, { 'a.csv': rows }).run(
    'swarm --data a.csv --target price --private',
  )
  assert.notEqual(code, 0)
  assert.match(
    stderr,
    /columns "size", "price" have a text.*line 5, column "size": "large".*line 6, column "price"/,
  )
})
