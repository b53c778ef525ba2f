// The file of an app's home, through crashes and damage.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { crc32 } from 'node:zlib'
import { type Clock, utf8Decode, utf8Encode } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { MemoryFile } from '@myelin/fixtures/browser/node-host'
import { RecordFile } from '../src/embedded/record-file.ts'

/** A timer with a delay fires only when a test calls it. */
const timers = new Set<() => void>()
const clock: Clock = {
  ...systemClock,
  setTimer: (delayMs, callback) => {
    if (delayMs === 0) queueMicrotask(callback)
    else timers.add(callback)
    return { cancel: () => void timers.delete(callback) }
  },
}
const open = (file: MemoryFile) => RecordFile.open(file, 'main', { clock })
const fileOf = (bytes?: Uint8Array) => Object.assign(new MemoryFile(), { bytes, isOpen: true })
const changes = (all: Record<string, string | undefined>) =>
  new Map(Object.entries(all).map(([key, text]) => [key, text ? utf8Encode(text) : undefined]))
const textsOf = async (file: MemoryFile) =>
  (await (await open(fileOf(file.bytes))).read('')).map(([key, all]) => key + utf8Decode(all))

test('a crash at any step leaves all of a commit, or nothing of it', async () => {
  for (const changesLeft of [0, 1, 2]) {
    const file = new MemoryFile()
    const records = await open(file)
    await records.write(changes({ a: '1', b: '1' }))
    file.changesLeft = changesLeft
    const writes = [records.write(changes({ a: undefined })), records.write(changes({ c: '2' }))]
    const isDone = (await Promise.allSettled(writes)).every((one) => one.status === 'fulfilled')
    assert.equal(isDone, changesLeft === 2)
    assert.deepEqual(await textsOf(file), isDone ? ['b1', 'c2'] : ['a1', 'b1'])
    file.changesLeft = 10
    await records.write(changes({ d: '3' }))
    assert.deepEqual(await textsOf(file), ['b1', 'c2', 'd3'])
  }
})

test('every changed byte and every lost end is refused, and the file stays', async () => {
  const file = new MemoryFile()
  const records = await open(file)
  await records.write(changes({ a: 'first' }))
  await records.write(changes({ a: 'second' }))
  const sound = Buffer.from(file.bytes as Uint8Array)
  assert.equal(sound.readUInt32BE(12), crc32(sound.subarray(16)))
  for (const [at, byte] of sound.entries())
    for (const bytes of [sound.with(at, byte ^ 16), sound.subarray(0, at)]) {
      const damaged = fileOf(bytes)
      // The advice for a damaged home would cost the owner of a newer one its identity.
      const isNewer = (bytes[7] ?? 0) > 1
      const fault = isNewer ? { code: 'EMBEDDED_HOME', message: /update the app/ } : undefined
      await assert.rejects(open(damaged), fault ?? { code: 'EMBEDDED_DAMAGED' })
      assert.deepEqual([damaged.bytes, damaged.isOpen], [bytes, false])
    }
})

test('the file stays bounded, and what was deleted leaves it at the next start', async () => {
  const file = new MemoryFile()
  const records = await open(file)
  for (let i = 0; i < 30; i += 1) await records.write(changes({ big: `${i}`.padEnd(50_000) }))
  assert.ok((file.bytes?.length ?? 0) < 500_000)
  await records.write(changes({ big: undefined, kept: '!', key: 'a used key' }))
  await records.write(changes({ key: undefined }))
  await open(file)
  assert.ok(!Buffer.from(file.bytes ?? []).includes('a used key'))
  assert.deepEqual(await textsOf(file), ['kept!'])
})

/** A file with outdated changes, as a killed app leaves it. */
async function leftByKill(): Promise<MemoryFile> {
  const file = new MemoryFile()
  const records = await open(file)
  await records.write(changes({ a: 'old' }))
  await records.write(changes({ a: '1' }))
  return fileOf(file.bytes)
}

test('a home opens on a full disk, and catches up by itself when there is room', async () => {
  const file = Object.assign(await leftByKill(), { changesLeft: 0 })
  timers.clear()
  const records = await open(file)
  assert.deepEqual(await records.get('a'), utf8Encode('1'))
  await assert.rejects(records.write(changes({ b: '2' })), { code: 'EMBEDDED_HOME' })
  assert.match(String(records.failure), /disk is full/)
  assert.deepEqual(await textsOf(file), ['a1'])
  file.changesLeft = 10
  const recovered = new Promise<void>((resolve) => records.watchRecovery(resolve))
  for (const fire of [...timers]) fire()
  await recovered
  assert.deepEqual([records.failure, await textsOf(file)], [undefined, ['a1', 'b2']])
})

test('a home without room for a second copy goes on in its file', async () => {
  const file = Object.assign(await leftByKill(), { hasRoomToReplace: false })
  const records = await open(file)
  for (let i = 0; i < 30; i += 1) await records.write(changes({ big: `${i}`.padEnd(50_000) }))
  await records.write(changes({ big: '!' }))
  await records.close()
  assert.deepEqual(await textsOf(file), ['a1', 'big!'])
})

test('a replacement that has failed after its rename damages nothing', async () => {
  const file = await leftByKill()
  const replace = file.replace.bind(file)
  file.replace = (bytes) => {
    replace(bytes)
    throw new Error('the folder cannot be flushed')
  }
  const records = await open(file)
  await assert.rejects(records.write(changes({ b: '2' })), /cannot be flushed/)
  file.replace = replace
  await records.write(changes({ c: '3' }))
  assert.deepEqual(await textsOf(file), ['a1', 'b2', 'c3'])
})
