import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { mkdtempDisposableSync } from 'node:fs'
import { chmod, mkdtempDisposable, readdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { type Logger, silentLogger } from '@myelin/base'
import { eventually, streamTransportCompliance } from '@myelin/testkit'
import {
  type ByteStream,
  type StreamTransport,
  shm,
  tcp,
  withSharedMemory,
} from '@myelin/transport'

const skip = shm.isAvailable() ? false : 'no shared memory here'
const anyPort = '/ip4/127.0.0.1/tcp/0'
const temporaryFolder = () => mkdtempDisposable(join(tmpdir(), 'myelin-move-'))

if (skip === false) {
  // An offer is withdrawn a moment after its stream has closed, so the folder outlives the tests.
  const { path: folder, remove } = mkdtempDisposableSync(join(tmpdir(), 'myelin-move-'))
  process.once('exit', remove)
  streamTransportCompliance(
    async () => ({
      transport: withSharedMemory(tcp(), { afterBytes: 1, folder }),
      address: () => anyPort,
      dispose: async () => {},
    }),
    { test, name: 'tcp that moves to shared memory' },
  )
}

test('a busy connection moves to shared memory and loses nothing', { skip }, async () => {
  await using folder = await temporaryFolder()
  const { events, wrap } = moving(folder.path)
  const counted = counting(tcp())
  await using echo = await echoOver(wrap(counted.transport), wrap(tcp()))
  await echo.until(() => events.length === 2)
  assert.deepEqual(events, ['shared-memory-taken', 'shared-memory-taken'])
  await echo.exchange()
  const before = counted.bytes()
  await echo.exchange()
  assert.equal(counted.bytes(), before, 'nothing more goes over TCP')
  const large = await echo.exchange(2 ** 21)
  assert.equal(large.length, 2 ** 21, 'the writer can use the memory again')
  assert.equal(echo.stream.transport, 'tcp')
  assert.deepEqual(await readdir(folder.path), [])
})

test('a connection stays on TCP if its peer does not move', { skip }, async () => {
  await using folder = await temporaryFolder()
  const { events, wrap } = moving(folder.path)
  for (const [dialling, listening] of [
    [tcp(), wrap(tcp())],
    [wrap(tcp()), tcp()],
  ] as const) {
    {
      await using echo = await echoOver(dialling, listening)
      await echo.exchange()
      await echo.exchange()
    }
    await eventually(() => events.length > 0)
    assert.deepEqual(events.splice(0), ['shared-memory-not-taken'])
    assert.deepEqual(await readdir(folder.path), [])
  }
})

test('a folder that other users can open is not used', { skip }, async () => {
  await using folder = await temporaryFolder()
  await chmod(folder.path, 0o755)
  const { events, wrap } = moving(folder.path)
  await using echo = await echoOver(wrap(tcp()), wrap(tcp()))
  await echo.until(() => events.length === 2)
  assert.deepEqual(events, ['shared-memory-not-taken', 'shared-memory-not-taken'])
})

test('a connection that carries large chunks moves too', { skip }, async () => {
  await using folder = await temporaryFolder()
  const { events, wrap } = moving(folder.path)
  await using echo = await echoOver(wrap(tcp()), wrap(tcp()))
  await echo.exchange(2 ** 20)
  await eventually(() => events.length > 0)
  assert.equal(events[0], 'shared-memory-taken')
})

function moving(folder: string) {
  const events: string[] = []
  const logger: Logger = { ...silentLogger, log: (_, event) => void events.push(event) }
  const wrap = (transport: StreamTransport) =>
    withSharedMemory(transport, { afterBytes: 30_000, folder, logger })
  return { events, wrap }
}

/** Counts what is written to the streams that a transport dials. */
function counting(inner: StreamTransport) {
  let bytes = 0
  const dial = async (address: string) => {
    const stream = await inner.dial(address)
    const write = stream.write.bind(stream)
    stream.write = (chunk) => {
      bytes += chunk.length
      return write(chunk)
    }
    return stream
  }
  return { transport: { ...inner, dial }, bytes: () => bytes }
}

/** A connection whose far end sends everything back. Its disposal checks that all came back in order. */
async function echoOver(dialling: StreamTransport, listening: StreamTransport) {
  const listener = await listening.listen(anyPort, (far: ByteStream) =>
    far.attach({
      data: (chunk) => far.write(chunk),
      drain() {},
      end: () => far.end(),
      closed() {},
    }),
  )
  const stream = await dialling.dial(listener.addresses[0] ?? '')
  const [sent, received] = [createHash('sha256'), createHash('sha256')]
  const closed = Promise.withResolvers<Error | undefined>()
  let missing = 0
  let back = () => {}
  const data = (chunk: Uint8Array) => {
    received.update(chunk)
    missing -= chunk.length
    if (missing === 0) back()
  }
  stream.attach({ data, drain() {}, end() {}, closed: closed.resolve })
  const exchange = (length = 10_000) =>
    new Promise<Uint8Array>((resolve) => {
      const bytes = randomBytes(length)
      sent.update(bytes)
      missing = bytes.length
      back = () => resolve(bytes)
      stream.write(bytes)
    })
  return {
    stream,
    exchange,
    until: async (isDone: () => boolean) => {
      while (!isDone()) await exchange()
    },
    [Symbol.asyncDispose]: async () => {
      stream.end()
      assert.equal(await closed.promise, undefined)
      await listener.close()
      assert.equal(received.digest('hex'), sent.digest('hex'))
    },
  }
}
