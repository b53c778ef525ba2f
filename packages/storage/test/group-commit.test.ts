// When the log of a database is synced, in which thread, and how it grows.

import assert from 'node:assert/strict'
import { copyFileSync, mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { type TestContext, test } from 'node:test'
import { eventually } from '@myelin/testkit'
import { GroupCommit } from '../src/group-commit.ts'
import * as limits from '../src/limits.ts'
import type { LogFile } from '../src/log-file.ts'
import { SyncChoice } from '../src/log-file.ts'

const turn = () => new Promise((resolve) => setImmediate(resolve))
const countIn = (database: DatabaseSync) =>
  database.prepare('SELECT count(*) AS count FROM item').get()?.count

function open(t: TestContext, log?: Pick<LogFile, 'sync' | 'close'>) {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-commit-'))
  const path = join(folder, 'test.db')
  const database = new DatabaseSync(path)
  database.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; CREATE TABLE item (body)')
  t.after(() => {
    database.close()
    rmSync(folder, { recursive: true })
  })
  const counts = { durable: 0 }
  const committed = () => () => {
    counts.durable += 1
  }
  const parts = { database, path, flush: () => {}, committed, failed: (e: unknown) => e as Error }
  const commits = new GroupCommit(parts, log)
  const add = () => commits.write(() => database.exec('INSERT INTO item VALUES (randomblob(1000))'))
  /** Counts what the next process would find if this one died now. */
  const surviving = () => {
    const copy = join(mkdtempSync(join(folder, 'copy-')), 'test.db')
    for (const end of ['', '-wal']) copyFileSync(path + end, copy + end)
    using found = new DatabaseSync(copy)
    return countIn(found)
  }
  return { path, commits, counts, add, surviving }
}

/** A disk whose syncs end when the test says so. */
function heldLog() {
  const syncs: PromiseWithResolvers<void>[] = []
  const sync = () => {
    const held = Promise.withResolvers<void>()
    syncs.push(held)
    return held.promise
  }
  return { syncs, sync, close: () => {} }
}

test('a change that no caller waits for is committed at once, and shares the next sync', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const log = heldLog()
  const { commits, counts, add, surviving } = open(t, log)
  add()
  await turn()
  assert.deepEqual([surviving(), log.syncs.length], [1, 0])
  add()
  const settled = commits.settled()
  await turn()
  assert.deepEqual([log.syncs.length, counts.durable], [1, 0])
  log.syncs[0]?.resolve()
  await settled
  t.mock.timers.tick(limits.syncDelayMsMax)
  await commits.close()
  assert.deepEqual([log.syncs.length, counts.durable], [1, 2])
})

test('such a change is synced after a moment, when a caller asks, and before the end', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const log = heldLog()
  const { commits, counts, add } = open(t, log)
  const causes = [
    () => t.mock.timers.tick(limits.syncDelayMsMax),
    () => commits.settled(),
    () => commits.close(),
  ]
  for (const [i, cause] of causes.entries()) {
    add()
    await turn()
    const done = cause()
    await turn()
    assert.deepEqual([log.syncs.length, counts.durable], [i + 1, i])
    log.syncs[i]?.resolve()
    await Promise.all([done, turn()])
  }
})

test('a change during a sync waits for the next one, and fails with it', async (t) => {
  const log = heldLog()
  const { commits, counts, add } = open(t, log)
  add()
  const first = commits.settled()
  await turn()
  add()
  const second = commits.settled()
  log.syncs[0]?.resolve()
  await first
  await eventually(() => log.syncs.length === 2)
  log.syncs[1]?.reject(new Error('the disk is worn out'))
  await assert.rejects(second, /worn out/)
  assert.throws(add, /worn out/)
  await commits.close()
  assert.equal(counts.durable, 1)
})

test('the log grows ahead of small transactions, and is read again without loss', async (t) => {
  const { path, commits, add, surviving } = open(t)
  const sizes = new Set<number>()
  for (let count = 1; count <= 20; count += 1) {
    add()
    await commits.settled()
    sizes.add(statSync(`${path}-wal`).size)
  }
  assert.ok(sizes.size <= 5, `the log had ${sizes.size} sizes`)
  assert.equal(surviving(), 20)
  await commits.close()
})

const lone = { changes: 1, events: 1 }

function provedChoice(): SyncChoice {
  const choice = new SyncChoice()
  for (let i = 0; i < limits.syncPointsMax; i += 1) {
    assert.equal(choice.isInLine(lone), i >= limits.syncPointsMin)
    choice.took(0.2, false)
  }
  return choice
}

test('the event loop waits for a disk that has proved fast, unless the agent has other work', () => {
  const choice = provedChoice()
  assert.equal(choice.isInLine(lone), true)
  assert.equal(choice.isInLine({ ...lone, changes: limits.loneChangesMax + 1 }), false)
  assert.equal(choice.isInLine({ ...lone, events: limits.loneEventsMax + 1 }), false)
})

test('a disk that becomes slow returns to the thread, and at once if it stalls', () => {
  const slow = provedChoice()
  for (let i = 0; i < 5; i += 1) slow.took(2, true)
  assert.equal(slow.isInLine(lone), false)
  const stalled = provedChoice()
  stalled.took(50, true)
  let proofs = 0
  for (; !stalled.isInLine(lone); proofs += 1) stalled.took(0.2, false)
  assert.equal(proofs, 256)
})
