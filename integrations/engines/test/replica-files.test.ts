import assert from 'node:assert/strict'
import {
  appendFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { type Entry, lostReplica, membershipOf, type SavedReplica } from '@myelin/consensus'
import { copyStepBytes } from '../src/replicas/limits.ts'
import { ReplicaFiles } from '../src/replicas/replica-files.ts'

const root = mkdtempSync(join(tmpdir(), 'myelin-replica-'))
after(() => rmSync(root, { recursive: true }))
let folders = 0

const entry = (term: number, index: number, text = ''): Entry => ({
  term,
  index,
  content: { kind: 'data', data: new TextEncoder().encode(text) },
})
const hardState = { term: 3, vote: 'b', commit: 2 }
const mark = { term: 1, index: 1, members: membershipOf(['a', 'b', 'c'], ['d']) }
const snapshot = { mark, data: Uint8Array.of(7, 8) }

/** A folder with a snapshot and two entries. */
async function filled(): Promise<string> {
  folders += 1
  const folder = join(root, String(folders))
  const files = new ReplicaFiles(folder)
  assert.equal(await files.load(), undefined)
  await files.save({ hardState, snapshot, entries: [] })
  await Promise.all([
    files.save({ entries: [entry(2, 2, 'two')] }),
    files.save({ entries: [entry(2, 3, 'three')] }),
  ])
  await files.close()
  return folder
}

async function read(folder: string): Promise<SavedReplica | undefined> {
  const files = new ReplicaFiles(folder)
  try {
    return await files.load()
  } finally {
    await files.close()
  }
}

test('a replica finds what it has saved, in the state of the last call', async () => {
  const folder = await filled()
  const entries = [entry(2, 2, 'two'), entry(2, 3, 'three')]
  assert.deepEqual(await read(folder), { hardState, snapshot, entries })
  const files = new ReplicaFiles(folder)
  await files.load()
  // A leader of a later term replaces the last entry.
  await files.save({ hardState: { ...hardState, term: 4 }, entries: [entry(4, 3, 'other')] })
  await files.close()
  const found = await read(folder)
  assert.deepEqual(found?.entries, [entry(2, 2, 'two'), entry(4, 3, 'other')])
  assert.equal(found?.hardState.term, 4)
})

test('a snapshot replaces the log before it', async () => {
  const folder = await filled()
  const files = new ReplicaFiles(folder)
  await files.load()
  const later = { mark: { ...mark, term: 2, index: 2 }, data: Uint8Array.of(9) }
  // What is saved meanwhile belongs to the new log.
  await Promise.all([
    files.save({ snapshot: later, entries: [entry(2, 3, 'three')] }),
    files.save({ entries: [entry(2, 4, 'four')] }),
  ])
  await files.close()
  const entries = [entry(2, 3, 'three'), entry(2, 4, 'four')]
  assert.deepEqual(await read(folder), { hardState, snapshot: later, entries })
  assert.equal(readdirSync(folder).length, 2)
})

const logOf = (folder: string) => join(folder, 'log-1')

test('a write that was cut off at the end is forgotten', async () => {
  const folder = await filled()
  const whole = readFileSync(logOf(folder))
  for (const rest of [
    whole.subarray(0, 5),
    whole.subarray(0, -1).subarray(-20),
    Buffer.alloc(30),
  ]) {
    appendFileSync(logOf(folder), rest)
    assert.equal((await read(folder))?.entries.length, 2)
    assert.deepEqual(readFileSync(logOf(folder)), whole)
  }
})

test('damage before the end is an error, because votes may be missing', async () => {
  const folder = await filled()
  const whole = readFileSync(logOf(folder))
  for (const at of [4, 14, 30]) {
    const damaged = Buffer.from(whole)
    damaged[at] = (damaged[at] ?? 0) ^ 1
    writeFileSync(logOf(folder), damaged)
    await assert.rejects(read(folder), { code: 'CONSENSUS_LOG' }, `byte ${at}`)
  }
})

test('a damaged snapshot is an error, and one without a checksum is read', async () => {
  const folder = await filled()
  const path = join(folder, 'snapshot-1')
  const whole = readFileSync(path)
  for (const at of [0, 3, 20, whole.length - 1]) {
    const damaged = Buffer.from(whole)
    damaged[at] = (damaged[at] ?? 0) ^ 0x10
    writeFileSync(path, damaged)
    await assert.rejects(read(folder), { code: 'CONSENSUS_LOG' }, `byte ${at}`)
  }
  // The first version of the format.
  writeFileSync(path, Buffer.concat([Buffer.of(1), whole.subarray(5)]))
  assert.deepEqual((await read(folder))?.snapshot, snapshot)
})

test('a replica that may get its log from others begins anew, and keeps the damaged files', async () => {
  const folder = await filled()
  const damaged = readFileSync(logOf(folder))
  damaged[14] = (damaged[14] ?? 0) ^ 1
  writeFileSync(logOf(folder), damaged)
  const problems: string[] = []
  const files = new ReplicaFiles(folder, { replaceDamaged: (problem) => problems.push(problem) })
  assert.deepEqual(await files.load(), lostReplica())
  await files.close()
  assert.match(problems.join(), /log-1 is damaged at byte 0; .* damaged-\*-1/)
  assert.deepEqual(readFileSync(join(folder, 'damaged-log-1')), damaged)
  // It still does not know for whom it has voted.
  assert.deepEqual(await read(folder), lostReplica())
})

test('a snapshot that is copied in several steps comes back whole', async () => {
  const folder = await filled()
  const data = new Uint8Array(Buffer.alloc(copyStepBytes + 5, 'abcdefg'))
  const files = new ReplicaFiles(folder)
  await files.load()
  await files.save({ snapshot: { mark, data }, entries: [] })
  await files.close()
  assert.equal(Buffer.compare((await read(folder))?.snapshot.data ?? Buffer.alloc(0), data), 0)
})
