// Receivers that borrow their chunks, two at once and with pauses.

import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { type ByteStream, type StreamTransport, shm, shmAddress, tcp } from '@myelin/transport'
import { readBytesMax } from '../src/limits.ts'
import { readBuffer } from '../src/read-buffer.ts'

test('TCP lends one buffer to all receivers that borrow', async () => {
  await Promise.all([1, 2].map(() => transfer(tcp(), '/ip4/127.0.0.1/tcp/0')))
})

test('TCP lends it to the side that has dialled, from the first chunk on', async () => {
  const isFirstLent = await transfer(tcp(), '/ip4/127.0.0.1/tcp/0', 'dialler')
  assert.ok(isFirstLent)
})

test('shared memory lends one buffer to all receivers that borrow', {
  skip: !shm.isAvailable() && 'no shared memory here',
}, async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'myelin-lent-'))
  await Promise.all(['a', 'b'].map((name) => transfer(shm(), shmAddress(join(folder.path, name)))))
})

/** Resolves to whether the first chunk was lent. */
async function transfer(
  transport: StreamTransport,
  address: string,
  receiver: 'dialler' | 'listener' = 'listener',
): Promise<boolean> {
  const sent = randomBytes(4_000_000)
  const hash = createHash('sha256')
  const kept: Uint8Array[] = []
  const closed = Promise.withResolvers()
  const counts = { bytes: 0, chunks: 0, lent: 0, inPause: 0 }
  let isFirstLent: boolean | undefined
  const receive = (far: ByteStream) => {
    let isPaused = false
    const pause = () => {
      isPaused = true
      far.pause()
      setTimeout(() => {
        isPaused = false
        far.resume()
      }, 2)
    }
    far.attach({
      get borrowsChunks() {
        return counts.bytes < 3_000_000
      },
      data(chunk) {
        if (this.borrowsChunks) hash.update(chunk)
        else kept.push(chunk)
        counts.bytes += chunk.length
        if (chunk.buffer === readBuffer().buffer) counts.lent += 1
        isFirstLent ??= counts.lent > 0
        if (isPaused) counts.inPause += 1
        // The first pause comes with the chunk after which a socket changes to the shared buffer.
        if (counts.bytes >= readBytesMax && counts.chunks++ % 4 === 0) pause()
      },
      drain() {},
      end: () => far.end(),
      closed: closed.resolve,
    })
  }
  const send = (near: ByteStream) => {
    near.attach({ data() {}, drain() {}, end() {}, closed() {} })
    near.write(sent)
    near.end()
  }
  const [onAccepted, onDialled] = receiver === 'listener' ? [receive, send] : [send, receive]
  await using listener = await transport.listen(address, onAccepted)
  onDialled(await transport.dial(listener.addresses[0] as string))
  assert.equal(await closed.promise, undefined)
  assert.deepEqual(
    hash.update(Buffer.concat(kept)).digest(),
    createHash('sha256').update(sent).digest(),
  )
  assert.deepEqual([counts.lent > 0, counts.inPause], [true, 0])
  return isFirstLent === true
}
