import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkOrigins } from '../../scripts/docs/bench-origins.ts'
import { withTables } from '../../scripts/docs/bench-tables.ts'
import type { BenchDocument, BenchRow } from '../bench/harness.ts'
import { notRenewed } from '../bench/kept.ts'

const send = { metric: 'send', value: 123_456, unit: 'messages/s', range: [1e5, 2e5] } as const
const cost = { metric: 'send, processor time', value: 2.5, unit: 'µs' }
const mail: BenchRow = { metric: 'mail', value: 400, unit: '/s', goal: '≥ 500 /s', met: false }
const run: BenchDocument = {
  name: 'trial',
  machine: 'a machine',
  commit: '0123456789abcdef',
  versions: { 'nats-server': '2.0.0' },
  date: '2026-01-02T03:04:05.000Z',
  rounds: 3,
  rows: [
    { ...send, peer: 'nats', peerValue: 61_728, ratio: 2, goal: '≥ 2 × nats', met: true },
    { ...send, peer: 'ws', peerValue: 246_912, ratio: 0.5 },
    { ...cost, peer: 'nats', peerValue: 7, ratio: 0.357 },
    mail,
  ],
}

const pageWith = (words: string) =>
  `Before.\n\n<!-- bench trial${words} -->\nold\n<!-- /bench -->\n`
const written = (words: string, ...runs: BenchDocument[]) => withTables(pageWith(words), () => runs)
const rowsIn = (page: string) => page.split('\n').filter((line) => line.startsWith('| '))

test('a marker gets the rows of its result, with processor times and their origin, and no goals', () => {
  const page = written('', run)
  assert.deepEqual(rowsIn(page), [
    '| | Myelin | Range | Processor time | Beside | Its figure | Its processor time | Ratio |',
    '| send | 123,000 messages/s | 100,000 to 200,000 | 2.5 µs | nats | 61,700 | 7 µs | 2 |',
    '| | | | | ws | 247,000 | | 0.5 |',
    '| mail | 400/s | | | | | | |',
  ])
  assert.match(page, /^Commit 01234567, 2026-01-02, medians of up to 3 rounds; a machine\.$/m)
  assert.match(page, /`nats-server` 2\.0\.0/)
  assert.ok(page.startsWith('Before.\n') && !page.includes('old'))
})

test('a marker for goals gets each row that has one, also a processor time, and says which are missed', () => {
  const rows = [...run.rows, { ...cost, goal: '≤ 3 µs', met: true }]
  assert.deepEqual(rowsIn(written(' goals', { ...run, rows })), [
    '| | Myelin | Beside | Its figure | Ratio | Goal |',
    '| send | 123,000 messages/s | nats | 61,700 | 2 | ≥ 2 × |',
    '| mail | 400/s | | | | ≥ 500 /s: **missed** |',
    '| send, processor time | 2.5 µs | | | | ≤ 3 µs |',
  ])
})

test('a wide table has a column for each way, and says where one lacks the call', () => {
  const rows = [...run.rows.slice(0, 2), { ...mail, peer: 'ws', peerValue: 500 }]
  assert.deepEqual(rowsIn(written(' wide', { ...run, rows })), [
    '| | Own agent | nats | ws |',
    '| send | 123,000 messages/s | 61,700 messages/s (0.5 ×) | 247,000 messages/s (2 ×) |',
    '| mail | 400/s | no such call | 500/s (1.3 ×) |',
  ])
})

test('a current page stays as it is, and one with a changed figure does not', () => {
  const page = written('', run)
  const again = (text: string) => withTables(text, () => [run])
  assert.equal(again(page), page)
  assert.equal(again(page.replace('123,000', '321,000')), page)
})

test('a marker chooses rows by metric and by rival, and columns that stay empty are left out', () => {
  assert.deepEqual(rowsIn(written(' only="^send$" beside="ws" short', run)), [
    '| | Myelin | Processor time | Beside | Its figure | Ratio |',
    '| send | 123,000 messages/s | 2.5 µs | ws | 247,000 | 0.5 |',
  ])
  assert.equal(rowsIn(written(' except="send"', run)).length, 2)
})

test('a processor time stands beside the median of its metric', () => {
  const trip = { metric: 'send, p50', value: 9, unit: 'ms' }
  assert.equal(
    rowsIn(written('', { ...run, rows: [trip, cost] }))[1],
    '| send, p50 | 9 ms | 2.5 µs |',
  )
})

test('runs of one commit share a table, also those of several benches', () => {
  const other = { ...run, rounds: 5, versions: { ws: '8.0.0' }, rows: [{ ...mail, metric: 'far' }] }
  const page = withTables(pageWith(',other'), (name) => [name === 'other' ? other : run])
  assert.deepEqual(page.match(/^Commit .*\n.*/gm), [
    'Commit 01234567, 2026-01-02, medians of up to 5 rounds; a machine.\nOther software: `nats-server` 2.0.0, `ws` 8.0.0.',
  ])
  assert.match(page, /^\| mail .*\n\| far /m)
})

test('an inner layer is named above its rows', () => {
  assert.match(
    written('', { ...run, layer: 'a bare session' }),
    /^\| Measured on a bare session \|/m,
  )
})

test('a marker that chooses nothing, has unknown words or no end is a fault', () => {
  assert.throws(() => written(' only="renamed"', run), /no row of trial/)
  assert.throws(() => written(' onyl="send"', run), /unknown words/)
  assert.throws(() => withTables('<!-- bench trial -->\n', () => [run]), /lacks/)
})

test('rows that a partial run has not renewed stay, under their own commit or an unknown one', () => {
  const { commit: _commit, versions: _versions, ...old } = run
  const newer = { ...run, rows: [{ ...mail, value: 600, met: true }] }
  const page = written('', newer, ...notRenewed([old], newer))
  assert.match(
    page,
    /600\/s[\s\S]*Commit 01234567[\s\S]*\| send \|[\s\S]*Unknown commit.*\n.*not recorded/,
  )
  assert.ok(!page.includes('400/s'))
})

const faultsOf = (pages: Record<string, string>) => [
  ...checkOrigins(new Map(Object.entries(pages))),
]

test('a table from uncommitted changes, an unknown commit or no run is a fault', () => {
  const { commit, ...unknown } = run
  assert.deepEqual(faultsOf({ 'a.md': written('', run) }), [])
  for (const runs of [[{ ...run, commit: `${commit}-dirty` }], [unknown], []])
    assert.match(faultsOf({ 'a.md': written('', ...runs) }).join(), /^a\.md .* no committed code/)
})

test('only the README and the performance page have to share one commit', () => {
  const [one, other] = [written('', run), written('', { ...run, commit: 'fedcba9876543210' })]
  const page = 'design/evidence/performance.md'
  assert.deepEqual(faultsOf({ 'README.md': one, [page]: one + one, 'a.md': one + other }), [])
  assert.match(faultsOf({ [page]: one + other }).join(), /mix the commits 01234567, fedcba98/)
  assert.match(faultsOf({ 'README.md': one, [page]: other }).join(), /mix the commits/)
})
