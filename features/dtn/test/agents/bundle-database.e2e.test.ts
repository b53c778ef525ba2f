import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { type TestContext, test } from 'node:test'
import type { Logger } from '@myelin/base'
import { BundleDatabase } from '@myelin/dtn/shell'
import { bundlesSubject } from '../../../../lab/faults/crash/bundles.ts'
import { crashRounds } from '../../../../lab/faults/crash/rounds.ts'

function fileIn(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-bundles-'))
  t.after(() => rmSync(folder, { recursive: true }))
  return join(folder, 'bundles.db')
}

const kept = (id: string) => ({
  id,
  bytes: new Uint8Array([1, 2, 3]),
  arrivedMs: 5,
  copies: 2,
  from: 'dtn://a/' as const,
})
const none = { keep: [], copies: [], drop: [], forget: [] }

test('what was committed is there when the file is opened again, in its order', async (t) => {
  const path = fileIn(t)
  {
    using store = BundleDatabase.open(path)
    await store.commit({ ...none, keep: [kept('b'), kept('a'), kept('c')] })
    await store.commit({
      keep: [],
      copies: [{ id: 'a', copies: 1 }],
      drop: [{ id: 'c', untilMs: 99 }],
      forget: [],
    })
  }
  using store = BundleDatabase.open(path)
  assert.deepEqual([...store.kept()], [kept('b'), { ...kept('a'), copies: 1 }])
  assert.deepEqual([...store.known()], [{ id: 'c', untilMs: 99 }])
  assert.equal(store.read('c'), undefined)
  await store.commit({ ...none, forget: ['c'] })
  assert.deepEqual([...store.known()], [])
})

test('one process has the file, and a failed write is the last', async (t) => {
  const path = fileIn(t)
  using store = BundleDatabase.open(path)
  assert.throws(() => BundleDatabase.open(path), { code: 'NODE_BUNDLES' })
  const broken = { ...kept('x'), copies: Number.NaN }
  await assert.rejects(store.commit({ ...none, keep: [kept('y'), broken] }), {
    code: 'NODE_BUNDLES',
  })
  await assert.rejects(store.commit(none), { code: 'NODE_BUNDLES' })
})

test('a bundle that the disk has changed is set aside and named, and the store goes on', async (t) => {
  const path = fileIn(t)
  {
    using store = BundleDatabase.open(path)
    await store.commit({ ...none, keep: ['a', 'b', 'c', 'd'].map(kept) })
  }
  using file = new DatabaseSync(path)
  file.exec("UPDATE kept SET bytes = x'010204' WHERE id IN ('a', 'c')")
  file.exec("UPDATE kept SET arrived_ms = 9223372036854775807 WHERE id = 'd'")
  const named: unknown[] = []
  const logger: Logger = {
    log: (_, __, fields) => void named.push(fields?.id),
    child: () => logger,
  }
  using store = BundleDatabase.open(path, logger)
  assert.equal(store.read('a'), undefined)
  assert.deepEqual([...store.kept()], [kept('b')])
  await store.commit({ ...none, keep: [kept('a')] })
  assert.deepEqual(store.read('a'), kept('a').bytes)
  const aside = file
    .prepare('SELECT id FROM aside')
    .all()
    .map(({ id }) => id)
  assert.deepEqual(
    [named, aside],
    [
      ['a', 'c', 'd'],
      ['a', 'c', 'd'],
    ],
  )
})

test('three kills lose no bundle that was taken over', async () => {
  const { answers, faults } = await crashRounds(bundlesSubject, { rounds: 3 })
  assert.deepEqual(faults, [])
  assert.ok(answers > 0)
})
