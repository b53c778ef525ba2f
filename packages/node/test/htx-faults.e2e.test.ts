// What a site, a visitor or an authority causes ends its own connection, and nothing else.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer as createHttpsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { connect } from 'node:tls'
import { concatBytes, latin1Encode } from '@myelin/base'
import { eventually } from '@myelin/testkit'
import { httpsExchange } from '../src/htx/acme/acme-exchange.ts'
import { readPauseMs, readResource } from '../src/htx/acme/acme-resource.ts'
import { http2Frame } from '../src/htx/http2-frames.ts'
import { Inlet } from '../src/htx/inlet.ts'
import { anyPort, authority, echo, echoed, identity, openHtx, portOf, skip } from './htx-scene.ts'

/** Sends the bytes in one piece, and resolves when the site has hung up or answered. */
async function visit(port: number, protocol: string, bytes: Uint8Array): Promise<void> {
  const options = { host: '127.0.0.1', port, ALPNProtocols: [protocol], rejectUnauthorized: false }
  const socket = connect(options).on('error', () => {})
  await once(socket, 'secureConnect')
  socket.resume().end(bytes)
  await new Promise((resolve) => socket.on('close', resolve))
}

async function siteWithEcho() {
  const logged: string[] = []
  const logger = { log: (_: string, event: string) => void logged.push(event), child: () => logger }
  const listener = await openHtx({ site: import.meta.dirname, logger }).listen(anyPort, echo)
  return { listener, logged, [Symbol.asyncDispose]: () => listener.close() }
}

test('a visitor that takes back a request which expects "continue" ends nothing', {
  skip,
}, async () => {
  await using site = await siteWithEcho()
  // :method POST, :scheme https, :path /, :authority a, and expect from the static table (RFC 7541).
  const block = concatBytes(
    Uint8Array.of(0x83, 0x87, 0x84, 1, 1, 97, 15, 20, 12),
    latin1Encode('100-continue'),
  )
  const frame = (type: number, flags: number, stream: number, payload?: Uint8Array) =>
    http2Frame({ type, flags, stream }, payload)
  const preface = latin1Encode('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
  for (const last of [
    frame(3, 0, 1, new Uint8Array(4)),
    frame(7, 0, 0, Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 1)),
  ])
    await visit(
      portOf(site.listener),
      'h2',
      concatBytes(preface, frame(4, 0, 0), frame(1, 4, 1, block), last),
    )
  assert.deepEqual(site.logged, [])
})

test('a visitor that breaks the protocol behind its request for a file ends nothing', {
  skip,
}, async () => {
  await using site = await siteWithEcho()
  const request = 'POST /htx-scene.ts HTTP/1.1\r\nhost: a\r\ncontent-length: 1\r\n\r\nbn1=\r\n\r\n'
  await visit(portOf(site.listener), 'http/1.1', latin1Encode(request))
  assert.deepEqual(site.logged, [])
})

test('a reader that throws ends its own stream, and the site takes the next one', {
  skip,
}, async () => {
  const errors: (Error | undefined)[] = []
  const cause = new Error('broken')
  await using listener = await openHtx({}).listen(anyPort, (stream) => {
    if (errors.length > 0) return echo(stream)
    const data = () => {
      throw cause
    }
    stream.attach({ data, end() {}, drain() {}, closed: (error) => void errors.push(error) })
  })
  const dial = () => openHtx({}).dial(listener.addresses[0] as string)
  const first = await dial()
  first.attach({ data() {}, end() {}, drain() {}, closed() {} })
  first.write(Uint8Array.of(1))
  await eventually(() => errors.length > 0)
  first.destroy()
  assert.equal(errors[0]?.cause, cause)
  assert.deepEqual([...(await echoed(await dial(), Uint8Array.of(2)))], [2])
})

test('a site cannot make an agent keep more than a greeting before HTX begins', async () => {
  const inlet = new Inlet()
  for (let i = 0; i < 100; i += 1) inlet.push(new Uint8Array(16_384))
  assert.equal(await inlet.take(16_385), undefined)
})

test('an authority that switches protocols fails the request', { skip }, async (t) => {
  const server = createHttpsServer(identity, ({ socket }) =>
    socket.write('HTTP/1.1 101 Switching\r\nconnection: upgrade\r\nupgrade: x\r\n\r\n'),
  )
  t.after(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `https://localhost:${(server.address() as AddressInfo).port}/`
  const asked = { url, method: 'GET', body: undefined, signal: t.signal } as const
  await assert.rejects(httpsExchange([authority?.cert ?? ''])(asked), /answers with 101/)
})

test('the words and pauses of an authority are bounded', () => {
  const { detail } = readResource(
    JSON.stringify({ error: { detail: `a\n\u001b${'b'.repeat(9999)}` } }),
  )
  assert.equal(detail, `a  ${'b'.repeat(297)}`)
  const headers = ['2', 'Thu, 01 Jan 1970 00:00:05 GMT', '9'.repeat(400), 'soon']
  assert.deepEqual(
    headers.map((one) => readPauseMs(one, 0)),
    [2000, 5000, 30_000, 0],
  )
})
