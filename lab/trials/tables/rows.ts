// Trains on a generated table at one site, with a tenth of its rows and with all. Fails unless memory stays flat,
// processor time grows no faster than the rows, and progress is shown. It needs GNU time.
//
//   npm run lab -- table-rows [--rows 10000000]

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { appendFileSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { SeededRandom } from '@myelin/learning'

const rowsAtOnce = 10_000
const { values } = parseArgs({ options: { rows: { type: 'string', default: '10000000' } } })
const [few, all] = [costOf(Number(values.rows) / 10), costOf(Number(values.rows))]
assert.ok(all.megabytes <= 1.25 * few.megabytes, 'memory grows with the rows')
assert.ok(all.seconds <= 12 * few.seconds, 'time grows faster than the rows')

function costOf(rows: number): { readonly seconds: number; readonly megabytes: number } {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-rows-'))
  const cwd = folder.path
  writeTable(join(cwd, 'flats.csv'), rows)
  const timed = ['-f', '%U %S %M', '-o', 'cost', commandProgram, ...commandWords]
  const words = 'learn start --agents 1 --data flats.csv --target price'.split(' ')
  const { status, stdout, stderr, error } = spawnSync('time', [...timed, ...words], {
    cwd,
    encoding: 'utf8',
  })
  assert.equal(status, 0, error?.message ?? stderr)
  assert.match(stdout + stderr, /\d+ % of the table is read/)
  const report = JSON.parse(readFileSync(join(cwd, 'training', 'report.json'), 'utf8'))
  assert.equal(report.sites[0].rows, rows)
  const cost = readFileSync(join(cwd, 'cost'), 'utf8').split(' ').map(Number)
  const [user = 0, system = 0, kibibytes = 0] = cost
  const [seconds, megabytes] = [Math.round(user + system), Math.round(kibibytes * 1.024e-3)]
  const r2 = report.quality.metrics.r2.toFixed(3)
  console.log(`${rows} rows: ${seconds} s of processor time, at most ${megabytes} MB, R² ${r2}`)
  return { seconds, megabytes }
}

function writeTable(path: string, rows: number): void {
  const random = new SeededRandom(1)
  const row = (): string => {
    const [size, age, floor, town] = [200, 100, 20, 5].map((most) =>
      Math.floor(most * random.unit()),
    ) as [number, number, number, number]
    const price = Math.round(1000 * size - 300 * age + 20_000 * town + 5000 * random.normal())
    return `${size},${age},${floor},town ${town},${random.unit().toFixed(4)},${price}\n`
  }
  writeFileSync(path, 'size,age,floor,town,light,price\n')
  for (let left = rows; left > 0; left -= rowsAtOnce)
    appendFileSync(path, Array.from({ length: Math.min(left, rowsAtOnce) }, row).join(''))
}
