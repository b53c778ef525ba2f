import assert from 'node:assert/strict'
import { test } from 'node:test'
import { slowListener } from '@myelin/fixtures/networks/slow-listener'
import { createAgent } from '@myelin/node'
import { skipWithoutPython as skip, startPython } from './python-program.ts'

test('what Python has sent over a slow link has arrived when its agent has closed', {
  skip,
  tags: ['slow'],
}, async () => {
  await using opened = new AsyncDisposableStack()
  const transports = [slowListener({ delayMs: 50, bytesPerSecond: 50_000 })]
  const listen = ['/ip4/127.0.0.1/tcp/0']
  const host = opened.use(await createAgent({ name: 'host', listen, transports }))
  const got = { messages: 0, bytes: 0 }
  host.handle('data', () => void got.messages++)
  host.handleStream('file', async (stream) => {
    for await (const { length } of stream) got.bytes += length
  })
  const python = startPython(['slow_sender.py', await host.invite(), '130'], opened)
  await python.read()
  assert.equal(got.bytes, 500_000)
  await python.read()
  assert.deepEqual(got, { messages: 130, bytes: 500_000 })
})
