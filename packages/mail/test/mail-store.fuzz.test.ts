// The two stores against each other: whatever is done to both, they say the same, also when the one on disk is closed and
// opened in between.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { all, newWorld, readKeptMax, step } from '@myelin/fixtures/mail/mail-steps'
import { MemoryMailStore } from '@myelin/mail'
import * as fc from 'fast-check'
import { MailDatabase } from '../src/store/mail-database.ts'

test('mail on disk is as mail in memory, through restarts', { tags: ['slow'] }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-mail-'))
  let files = 0
  try {
    await fc.assert(
      fc.property(
        fc.array(fc.tuple(step, fc.nat(9)), { maxLength: 60, size: 'max' }),
        async (steps) => {
          files += 1
          const open = () =>
            MailDatabase.open(join(folder, `${files}.db`), { random: systemRandom, readKeptMax })
          const model = new MemoryMailStore(systemRandom, readKeptMax)
          const worlds = [newWorld(), newWorld()] as const
          let store = open()
          const { epoch } = store
          for (const [run, chance] of steps) {
            const expected = run(model, worlds[0])
            assert.deepEqual(run(store, worlds[1]), expected)
            await store.settled()
            if (chance > 0) continue
            await store.close()
            store = open()
            assert.deepEqual(store.epoch, epoch)
          }
          assert.deepEqual(store.history(0, all), model.history(0, all))
          await store.close()
        },
      ),
      { numRuns: 100 },
    )
  } finally {
    rmSync(folder, { recursive: true })
  }
})
