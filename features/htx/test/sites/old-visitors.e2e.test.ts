// A site answers old clients as other web servers do.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { connect } from 'node:tls'
import { anyPort, openHtx, portOf, skip } from '@myelin/fixtures/htx/htx-scene'

test('a client that offers only HTTP/1.0 gets an answer', { skip }, async () => {
  await using listener = await openHtx().listen(anyPort, (stream) => stream.destroy())
  const to = { host: '127.0.0.1', port: portOf(listener), rejectUnauthorized: false }
  const socket = connect({ ...to, ALPNProtocols: ['http/1.0'] })
  socket.write('GET / HTTP/1.0\r\n\r\n')
  const [answer] = await once(socket, 'data')
  socket.destroy()
  assert.match(String(answer), /^HTTP\/1\.1 \d{3} /)
})
