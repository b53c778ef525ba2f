// Opening a database: its file, its format, its lock and its transactions.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { Database, type DatabaseOptions, type Tables } from '../src/index.ts'

const format = { schema: 'CREATE TABLE item (n INTEGER)' }
const shared: DatabaseOptions = { access: 'shared', format }

function pathIn(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-database-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  return join(folder, 'new', 'test.db')
}

test('a new file is private, and has the log, pages and pragmas that were asked for', (t) => {
  const path = pathIn(t)
  const pragmas = 'PRAGMA synchronous = NORMAL'
  using database = Database.open(path, { ...shared, pageBytes: 8192, pragmas })
  const names = ['journal_mode', 'page_size', 'synchronous', 'fullfsync', 'user_version']
  const values = names.map((name) => database.rows(`PRAGMA ${name}`)[0]?.[0])
  assert.deepEqual(values, ['wal', 8192, 1, 1, 1])
  if (process.platform !== 'win32') assert.equal(statSync(path).mode & 0o777, 0o600)
})

test('an earlier format is migrated, and an unknown one is refused without keeping the lock', (t) => {
  const path = pathIn(t)
  const fill = (database: Tables) => database.run('INSERT INTO item VALUES (7)')
  Database.open(path, { ...shared, format: { ...format, fill } })[Symbol.dispose]()
  const migrations = ['ALTER TABLE item ADD COLUMN m DEFAULT 8']
  const later = {
    access: 'one-writer',
    format: { ...format, fill, migrations },
  } as const
  Database.open(path, later)[Symbol.dispose]()
  assert.throws(() => Database.open(path, { ...later, format }), /its format 2 is not known/)
  using database = Database.open(path, later)
  assert.deepEqual(database.rows('SELECT n, m FROM item'), [[7, 8]])
})

for (const access of ['one-writer', 'exclusive'] as const) {
  test(`with the access ${access}, a second writer is refused until the first has closed`, (t) => {
    const path = pathIn(t)
    const options = { access, format, inUse: () => new Error('taken') }
    using first = Database.open(path, options)
    assert.throws(() => Database.open(path, options), /taken/)
    first[Symbol.dispose]()
    Database.open(path, options)[Symbol.dispose]()
  })
}

test('a transaction that throws changes nothing', () => {
  using database = Database.open(':memory:', shared)
  const add = (n: number) => database.run('INSERT INTO item VALUES (?)', [n])
  assert.throws(() => database.transaction(() => add(1) && assert.fail('stop')), /stop/)
  database.transaction(() => add(2))
  assert.deepEqual(database.rows('SELECT n FROM item'), [[2]])
})
