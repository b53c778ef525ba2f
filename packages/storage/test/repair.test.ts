// Damaged files: what is noticed, and what a repair saves.

import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import {
  adviceOn,
  checksumOf,
  Database,
  type DatabaseOptions,
  findDamage,
  hasLosses,
  isInUse,
  openRepairing,
  repairDatabase,
  repairedDatabases,
} from '../src/index.ts'

const schema = `CREATE TABLE item (id INTEGER PRIMARY KEY, value TEXT, checksum INTEGER);
  CREATE TABLE keyed (id TEXT PRIMARY KEY, value TEXT, checksum INTEGER) WITHOUT ROWID;
  CREATE INDEX by_sum ON item (checksum)`
const options: DatabaseOptions = {
  access: 'one-writer',
  format: { schema },
  pragmas: 'PRAGMA synchronous = OFF',
}
const pageBytes = 4096
const count = 120
const textOf = (id: number) => `<${id}>`.repeat(id % 40 === 7 ? 3000 : 30)

function filled(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-repair-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const path = join(folder, 'test.db')
  using database = Database.open(path, options)
  for (const table of ['item', 'keyed'])
    for (let id = 1; id <= count; id += 1)
      database.run(`INSERT INTO ${table} VALUES (?, ?, ?)`, [
        id,
        textOf(id),
        checksumOf(textOf(id)),
      ])
  return path
}

function zero(path: string, at: number): void {
  const start = at - (at % pageBytes)
  writeFileSync(path, readFileSync(path).fill(0, start, start + pageBytes))
}

function readAll(database: Database, table: string): number {
  const rows = database.rows(`SELECT id, value, checksum FROM ${table}`)
  for (const [id, value] of rows) assert.equal(value, textOf(Number(id)))
  return rows.length
}

test('each zeroed page is found, and a repair saves only true rows and admits the rest', {
  tags: ['slow'],
}, (t) => {
  const path = filled(t)
  const whole = readFileSync(path)
  let [saved, pages] = [0, 0]
  for (let at = pageBytes; at < whole.length; at += pageBytes, pages += 1) {
    writeFileSync(path, whole)
    zero(path, at)
    assert.ok(findDamage(path), `page at ${at}`)
    const repair = repairDatabase(path, () => true)
    assert.equal(findDamage(path), undefined)
    using database = Database.open(path, options)
    const rows = readAll(database, 'item') + readAll(database, 'keyed')
    assert.equal(hasLosses(repair), rows < 2 * count, `page at ${at}`)
    saved += rows
  }
  // Only the two root pages cost a whole table.
  assert.ok(saved > 0.9 * pages * 2 * count, `${saved} rows of ${pages} files`)
})

test('zeros in a part of a page are found at the opening, and cost only the rows there', (t) => {
  const path = filled(t)
  const whole = readFileSync(path)
  for (const at of [whole.indexOf(textOf(60)), whole.lastIndexOf(textOf(60))]) {
    const end = at - (at % pageBytes) + pageBytes
    writeFileSync(path, Buffer.from(whole).fill(0, end - 1024, end))
    assert.throws(() => Database.open(path, options), /is damaged/)
    assert.ok(hasLosses(repairDatabase(path, () => true)))
    using database = Database.open(path, options)
    const rows = readAll(database, 'item') + readAll(database, 'keyed')
    assert.ok(rows > 2 * count - 15 && rows < 2 * count, `${rows} rows`)
  }
})

test('a query refuses a value whose end is zeroed, and names the file and the command', (t) => {
  const path = filled(t)
  const whole = readFileSync(path)
  // SQLite notices every other page of a long value, because each names the next.
  const last = Array.from({ length: whole.length / pageBytes }, (_, page) => page * pageBytes).find(
    (at) => whole.readUInt32BE(at) === 0 && whole.subarray(at, at + 20).includes('<7>'),
  )
  zero(path, last as number)
  using database = Database.open(path, options)
  assert.throws(() => readAll(database, 'item'), /test\.db is damaged: .*checksum; .*myelin repair/)
})

test('a database that was emptied, cut or deleted is not taken for a new one', (t) => {
  const path = filled(t)
  const whole = readFileSync(path)
  for (const harm of [
    () => truncateSync(path, 0),
    () => truncateSync(path, whole.length - 9),
    () => rmSync(path),
  ]) {
    writeFileSync(path, whole)
    harm()
    assert.throws(() => Database.open(path, options), /is damaged: the file/)
    assert.ok(findDamage(path))
  }
  assert.equal(
    repairDatabase(path, () => true),
    'nothing',
  )
  using database = Database.open(path, options)
  assert.equal(readAll(database, 'item'), 0)
})

test('an opening repairs damage that costs only single items, and leaves other damage as it is', (t) => {
  const path = filled(t)
  const open = (items: string[]) =>
    openRepairing(() => {
      using database = Database.open(path, { ...options, format: { ...options.format, items } })
      return readAll(database, 'item')
    })
  zero(path, readFileSync(path).indexOf('<47>'.repeat(1000)))
  const damaged = readFileSync(path)
  assert.throws(() => open(['keyed']), /more than single items/)
  assert.deepEqual(
    [readFileSync(path).equals(damaged), existsSync(`${path}-damaged`)],
    [true, false],
  )
  writeFileSync(path, damaged)
  assert.equal(open(['item']), count - 1)
  assert.ok(readFileSync(`${path}-damaged`).equals(damaged))
  assert.deepEqual(
    repairedDatabases().filter((one) => one === path),
    [path],
  )
  rmSync(`${path}-damaged`)
  assert.ok(!repairedDatabases().includes(path))
})

test('the advice follows the code of the error, and an open database counts as in use', (t) => {
  const path = filled(t)
  assert.equal(isInUse(path), false)
  using database = Database.open(path, options)
  assert.equal(isInUse(path), true)
  database.sqlite.exec('PRAGMA max_page_count = 1')
  assert.throws(
    () => database.run('INSERT INTO item VALUES (NULL, zeroblob(1e6), 0)'),
    (error) => adviceOn(new Error('outer', { cause: error })) === 'make room on the disk',
  )
})
