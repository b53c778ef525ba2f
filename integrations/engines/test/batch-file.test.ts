import assert from 'node:assert/strict'
import { appendFile, copyFile, mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { BatchFile, readBatchFile } from '../src/replicas/batch-file.ts'
import { directWriteBytesMax, logRoomBytes } from '../src/replicas/limits.ts'

async function inFolder(run: (path: string) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'batch-file-'))
  try {
    await run(join(folder, 'log'))
  } finally {
    await rm(folder, { recursive: true })
  }
}

async function readAll(path: string): Promise<string[]> {
  const contents: string[] = []
  const file = await BatchFile.open(path, (content) => contents.push(utf8Decode(content) ?? '?'))
  await file.close()
  return contents
}

test('a log goes on after a write that a crash cut short', () =>
  inFolder(async (path) => {
    await (await BatchFile.create(path, utf8Encode('one'))).close()
    await appendFile(path, 'half a batch')
    const file = await BatchFile.open(path, () => {})
    await file.append(utf8Encode('two'))
    await file.close()
    assert.deepEqual(await readAll(path), ['one', 'two'])
  }))

test('a log that is damaged before a whole batch is refused', () =>
  inFolder(async (path) => {
    const file = await BatchFile.create(path, utf8Encode('one'))
    await file.append(utf8Encode('two'))
    await file.close()
    const bytes = await readFile(path)
    bytes.writeUInt8(bytes.readUInt8(12) ^ 1, 12)
    await writeFile(path, bytes)
    await assert.rejects(readAll(path), { code: 'CONSENSUS_LOG' })
  }))

test('damage to the last batch is told from a write that was cut short', () =>
  inFolder(async (path) => {
    const file = await BatchFile.create(path, utf8Encode('one'))
    const { length } = await readFile(path)
    await file.append(utf8Encode('two'))
    await file.close()
    const bytes = await readFile(path)
    bytes.writeUInt8(bytes.readUInt8(length + 12) ^ 1, length + 12)
    await writeFile(path, bytes)
    await assert.rejects(readAll(path), { code: 'CONSENSUS_LOG' })
    // Here the last batch has not reached the disk completely.
    await writeFile(path, bytes.subarray(0, length + 14))
    assert.deepEqual(await readAll(path), ['one'])
    await writeFile(path, '')
    await assert.rejects(readAll(path), { code: 'CONSENSUS_LOG' })
  }))

test('the length of a log stays the same from one sync to the next', () =>
  inFolder(async (path) => {
    const file = await BatchFile.create(path, utf8Encode('one'))
    const lengths = new Set<number>()
    for (let i = 0; i < 5; i += 1) {
      await file.append(utf8Encode('more'))
      lengths.add((await stat(path)).size)
    }
    await file.close()
    assert.equal(lengths.size, 1)
    assert.ok((await stat(path)).size < logRoomBytes)
  }))

test('a log that was never closed has all its batches, whatever their sizes', () =>
  inFolder(async (path) => {
    const sizes = [1, directWriteBytesMax + 1, 2, 2 * logRoomBytes, 3, ...Array(6).fill(50_000)]
    const texts = sizes.map((bytes, i) => String.fromCharCode(97 + i).repeat(bytes))
    const file = await BatchFile.create(path, utf8Encode('one'))
    for (const text of texts) await file.append(utf8Encode(text))
    await copyFile(path, `${path}-crashed`)
    await file.close()
    assert.deepEqual(await readAll(`${path}-crashed`), ['one', ...texts])
  }))

test('a batch of which any part has missed the disk is forgotten, and no other', () =>
  inFolder(async (path) => {
    const file = await BatchFile.create(path, utf8Encode('one'))
    await file.append(utf8Encode('two'))
    const before = await readFile(path)
    await file.append(utf8Encode('three'))
    const after = await readFile(path)
    await file.close()
    const [start, end] = [after.indexOf('two') + 3, after.indexOf('three') + 5]
    for (const cut of [start + 4, start + 8, start + 12, end - 1])
      for (const [from, to] of [
        [start, cut],
        [cut, end],
      ] as const) {
        const torn = Buffer.from(before)
        after.copy(torn, from, from, to)
        await writeFile(path, torn)
        const isWhole = torn.subarray(0, end).equals(after.subarray(0, end))
        assert.deepEqual(await readAll(path), ['one', 'two', ...(isWhole ? ['three'] : [])])
      }
  }))

test('what was appended before a log is closed is written, and nothing after', () =>
  inFolder(async (path) => {
    const file = await BatchFile.create(path, utf8Encode('one'))
    await Promise.all([file.append(utf8Encode('two')), file.close()])
    await assert.rejects(file.append(utf8Encode('three')), { code: 'NODE_CLUSTER' })
    assert.deepEqual(await readAll(path), ['one', 'two'])
  }))

test('a reader that the writer overtakes reads again, and keeps real damage', () =>
  inFolder(async (path) => {
    const file = await BatchFile.create(path, utf8Encode('one'))
    await file.append(utf8Encode('two'))
    const early = await readFile(path)
    for (const text of ['three', 'four']) await file.append(utf8Encode(text))
    await file.close()
    const whole = await readFile(path)
    const gap = whole.indexOf('three') + 5
    const mixed = Buffer.concat([early.subarray(0, gap), whole.subarray(gap)])
    const reads = [mixed, whole]
    assert.deepEqual(await readBatchFile(path, async () => reads.shift() as Buffer), whole)
    assert.deepEqual(await readBatchFile(path, async () => mixed), mixed)
  }))
