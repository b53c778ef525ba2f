import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { VaultHomes } from './vault-homes.ts'

test('a file of the first format opens whole, gets cursors, and shows no name', async () => {
  await using homes = new VaultHomes()
  const first = await (await homes.start()).vault.open('notes')
  for (const key of ['secret/1', 'secret/2', 'secret/3']) await first.set(key, key)
  await first.delete('secret/2')
  const path = homes.fileOf(first.id)
  await homes.start(() => {
    using database = new DatabaseSync(path)
    database.exec('DROP TABLE note; DROP TABLE key_page; PRAGMA user_version = 1')
    database.exec('ALTER TABLE record DROP COLUMN checksum; ALTER TABLE batch DROP COLUMN checksum')
  })
  const migrated = await homes.alice.vault.open('notes')
  assert.deepEqual(migrated.keys('secret/'), ['secret/1', 'secret/3'])
  let after = ''
  for await (const { cursor } of migrated.changes({ after })) {
    after = cursor
    if (cursor !== '') break
  }
  await migrated.set('secret/4', 4)
  await homes.start(() => assert.equal(readFileSync(path).includes('secret'), false))
  const again = await homes.alice.vault.open('notes')
  assert.equal((await again.changes({ after }).next()).value?.key, 'secret/4')
  assert.deepEqual(again.keys(), ['secret/1', 'secret/3', 'secret/4'])
})
