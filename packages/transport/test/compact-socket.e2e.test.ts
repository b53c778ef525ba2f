import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { test } from 'node:test'
import { compactSocket } from '../src/tcp/compact-socket.ts'

for (const allowHalfOpen of [true, false])
  test(`a compacted socket with allowHalfOpen ${allowHalfOpen} knows its addresses and ends`, async () => {
    await using server = createServer((accepted) => accepted.end()).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    const socket = connect({ host: '127.0.0.1', port, allowHalfOpen })
    await once(socket, 'connect')
    const before = [socket.localPort, socket.remotePort]
    socket.on('end', () => socket.destroy())
    compactSocket(socket)
    const [listeners, after] = [socket.listenerCount('end'), [socket.localPort, socket.remotePort]]
    await once(socket.resume(), 'close')
    assert.deepEqual(after, before)
    assert.equal(listeners, allowHalfOpen ? 1 : 2)
  })
