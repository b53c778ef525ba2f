// The mail of a page against that of a store in memory: whatever is done to both, they say the same,
// also when the database is closed and opened in between.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { all, newWorld, readKeptMax, step } from '@myelin/fixtures/mail/mail-steps'
import { MemoryMailStore } from '@myelin/mail'
import { IDBFactory } from 'fake-indexeddb'
import * as fc from 'fast-check'
import { openDatabase } from '../src/home/database.ts'
import { openMailJournal } from '../src/home/mail-journal.ts'

async function openStore() {
  const database = await openDatabase('test')
  const journal = await openMailJournal(database, systemRandom)
  return { store: new MemoryMailStore(systemRandom, readKeptMax, journal), database }
}

test('mail that the browser does not store is not confirmed, and the store takes no more', async () => {
  Reflect.set(globalThis, 'indexedDB', new IDBFactory())
  const { store, database } = await openStore()
  const begin = database.transaction.bind(database)
  // As with a full disk: the transaction begins, and cannot end.
  database.transaction = (...given: Parameters<typeof begin>) => {
    const transaction = begin(...given)
    queueMicrotask(() => transaction.abort())
    return transaction
  }
  const failures: Error[] = []
  store.watchFailure((error) => failures.push(error))
  store.note('a', 'b')
  await assert.rejects(store.settled(), { code: 'BROWSER_HOME' })
  assert.equal(failures.length, 1)
  assert.throws(() => store.note('a', 'c'), { code: 'BROWSER_HOME' })
  database.close()
})

test('mail in the database of a page is as mail in memory, through restarts', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(step, fc.nat(9)), { maxLength: 60, size: 'max' }),
      async (steps) => {
        Reflect.set(globalThis, 'indexedDB', new IDBFactory())
        const model = new MemoryMailStore(systemRandom, readKeptMax)
        const worlds = [newWorld(), newWorld()] as const
        let { store, database } = await openStore()
        const { epoch } = store
        for (const [run, chance] of steps) {
          const expected = run(model, worlds[0])
          assert.deepEqual(run(store, worlds[1]), expected)
          await store.settled()
          if (chance > 0) continue
          await store.close()
          database.close()
          ;({ store, database } = await openStore())
          assert.deepEqual(store.epoch, epoch)
        }
        assert.deepEqual(store.history(0, all), model.history(0, all))
        database.close()
      },
    ),
    { numRuns: 50 },
  )
})
