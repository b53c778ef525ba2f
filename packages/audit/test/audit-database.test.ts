import assert from 'node:assert/strict'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { merkleRoot } from '@myelin/crypto'
import { batchOf, folderOf } from '@myelin/fixtures/guard/audit-scene'
import { type AuditReader, MemoryAuditStore, nodesOf, noteSigner } from '@myelin/guard/audit'
import { MemoryKey } from '@myelin/identity'
import { archivedEntries, archiveEntries, archiveOf } from '../src/audit-archive.ts'
import { AuditDatabase } from '../src/audit-database.ts'

test('the tree in a file is that in memory, after every batch and every restart', async (t) => {
  const path = join(folderOf(t), 'log.db')
  const memory = new MemoryAuditStore()
  for (const count of [1, 2, 252, 1, 1, 700, 65]) {
    using log = AuditDatabase.open(path)
    assert.deepEqual(log.head, memory.head)
    const expected = await memory.append(batchOf(memory.size, count))
    assert.deepEqual(log.append(batchOf(log.size, count)), expected)
  }
  using log = AuditDatabase.read(path)
  assert.equal(log.size, 1022)
  assert.deepEqual(merkleRoot(nodesOf(log), 1022), memory.head.root)
  const range = { start: 300, end: 301, size: 1000 }
  assert.deepEqual(log.prove(range), await memory.prove(range))
  const entries = (reader: AuditReader) =>
    reader.entries(250, 20).map((entry) => entry && [...entry])
  assert.deepEqual(entries(log), entries(memory))
})

test('a log has one writer, and readers beside it', (t) => {
  const path = join(folderOf(t), 'log.db')
  using log = AuditDatabase.open(path)
  log.append(batchOf(0, 3))
  assert.throws(() => AuditDatabase.open(path), { code: 'NODE_AUDIT', message: /another process/ })
  using reader = AuditDatabase.read(path)
  assert.equal(reader.size, 3)
  assert.throws(() => AuditDatabase.read(`${path}.none`), { code: 'NODE_AUDIT' })
})

test('a log that was changed behind its back is not continued', async (t) => {
  const folder = folderOf(t)
  const signer = noteSigner('note', 'example.org/log', MemoryKey.generate('ed25519'))
  const damages = {
    "UPDATE entry SET data = x'7b7d' WHERE i = 299": /entry 299 does not match/,
    'DELETE FROM entry WHERE i = 299': /ends with entry 298/,
    'DELETE FROM entry WHERE i = 290': /entry 290 does not match/,
    'UPDATE tile SET hashes = zeroblob(32) WHERE level = 1': /last checkpoint/,
    'PRAGMA user_version = 9': /format 9/,
  }
  for (const [i, [sql, message]] of Object.entries(damages).entries()) {
    const path = join(folder, `${i}.db`)
    {
      using log = AuditDatabase.open(path)
      const { size, root } = log.append(batchOf(0, 300))
      const text = `example.org/log\n${size}\n${Buffer.from(root).toString('base64')}\n`
      const { name, keyId, signature } = await signer.sign(text, 0)
      const id = Buffer.alloc(4)
      id.writeUInt32BE(keyId)
      const line = Buffer.concat([id, signature]).toString('base64')
      log.keepCheckpoint(size, `${text}\n— ${name} ${line}\n`)
    }
    const database = new DatabaseSync(path)
    database.exec(sql)
    database.close()
    assert.throws(() => AuditDatabase.open(path), { code: 'NODE_AUDIT', message }, sql)
  }
})

test('old entries move to the archive, and the log goes on as it was', (t) => {
  const path = join(folderOf(t), 'log.db')
  using log = AuditDatabase.open(path)
  const { root } = log.append(batchOf(0, 1000))
  // Entry 300 is of this day: the bundle of 256 to 511 is not old as a whole.
  assert.equal(archiveEntries(log, path, Date.UTC(2026, 0, 301)), 256)
  assert.equal(log.entriesFrom, 256)
  assert.ok(log.entries(0, 1)[0], 'read from the archive')
  assert.equal(archivedEntries(archiveOf(path), 0)?.length, 256)
  assert.deepEqual(merkleRoot(nodesOf(log), 1000), root)
  // The end stays in the log whatever its age.
  assert.equal(archiveEntries(log, path, Date.UTC(2100, 0, 1)), 256)
  assert.equal(log.entriesFrom, 512)
})

test('what was forgotten is in no file of the log any more', async (t) => {
  const folder = folderOf(t)
  const path = join(folder, 'log.db')
  using log = AuditDatabase.open(path)
  const opening = { at: 1, field: 'certificate_cn', text: 'Ada Lovelace', salt: new Uint8Array(32) }
  log.append({ ...batchOf(0, 3), openings: [opening] })
  assert.deepEqual(
    log.openings(0, 3).map(({ index, text }) => [index, text]),
    [[1, 'Ada Lovelace']],
  )
  assert.equal(AuditDatabase.forget(path, 'Ada Lovelace'), 1)
  const { readdirSync, readFileSync } = await import('node:fs')
  for (const file of readdirSync(folder)) {
    assert.equal(readFileSync(join(folder, file)).includes('Lovelace'), false, file)
  }
})

test('a cosigned checkpoint stays until there is another', (t) => {
  using log = AuditDatabase.open(join(folderOf(t), 'log.db'))
  log.append(batchOf(0, 600))
  const plain = (size: number) => `${String(size).padStart(3)} plain`
  const cosigned = (size: number) => `${String(size).padStart(3)} cosigned`
  for (const size of [10, 20]) log.keepCheckpoint(size, plain(size))
  assert.deepEqual(log.checkpoints(), [plain(20)])
  log.keepCheckpoint(20, cosigned(20))
  for (const size of [20, 30, 40, 256, 257]) log.keepCheckpoint(size, plain(size))
  assert.deepEqual(log.checkpoints(), [cosigned(20), plain(256), plain(257)])
  log.keepCheckpoint(256, cosigned(256))
  assert.deepEqual(log.checkpoints(), [cosigned(256), plain(257)])
})
