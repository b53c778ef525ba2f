import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { test } from 'node:test'
import { freePort } from '@myelin/testkit'

const host = '127.0.0.1'

test('a free port takes a listener for TCP and one for UDP', async () => {
  const port = await freePort()
  await using server = createServer()
  await once(server.listen(port, host), 'listening')
  await using socket = createSocket('udp4')
  await once(socket.bind(port, host), 'listening')
})

test('no port is given out twice, or lies where the system chooses its own', async () => {
  // Without claims, 400 draws would repeat a port about twelve times.
  const ports: number[] = []
  for (let i = 0; i < 400; i += 1) ports.push(await freePort())
  assert.equal(new Set(ports).size, ports.length)
  assert.ok(Math.max(...ports) < 32_768)
})
