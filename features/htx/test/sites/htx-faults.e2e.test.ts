// What a site, a visitor or an authority causes ends its own connection, and nothing else.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer as createHttpsServer } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import { duplexPair } from 'node:stream'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { concatBytes, latin1Encode } from '@myelin/base'
import {
  anyPort,
  authority,
  echo,
  echoed,
  identity,
  openHtx,
  skip,
} from '@myelin/fixtures/htx/htx-scene'
import { eventually } from '@myelin/testkit'
import { httpsExchange } from '../../src/feature/acme/acme-exchange.ts'
import { readPauseMs, readResource } from '../../src/feature/acme/acme-resource.ts'
import { http2Frame } from '../../src/feature/client/http2-frames.ts'
import { IncomingBytes } from '../../src/feature/incoming-bytes.ts'
import { Visitors } from '../../src/feature/server/visitors.ts'
import { webSite } from '../../src/feature/server/web-site.ts'

/** Sends the bytes on a connection in memory, which is gone in the same turn. Resolves to what the site has thrown. */
async function thrownByShortVisit(alpnProtocol: string, bytes: Uint8Array): Promise<unknown[]> {
  const thrown: unknown[] = []
  const failed = (cause: unknown) => void thrown.push(cause)
  using site = webSite(import.meta.dirname, undefined, failed)
  const strangers = { isNamedIn: () => false, admit: () => undefined, onAgent: () => {} }
  const visitors = new Visitors({ site, failed, ...strangers })
  const [near, far] = duplexPair()
  visitors.take(Object.assign(near, { alpnProtocol, setTimeout: () => near }) as unknown as Socket)
  far.on('error', () => {}).resume()
  // HTTP/2 reads only from a connection that has been set up.
  if (alpnProtocol === 'h2') await turn()
  far.write(bytes)
  visitors.close()
  for (let i = 0; i < 3; i += 1) await turn()
  return thrown
}

test('a request that expects "continue" and is gone before its answer ends nothing else', async () => {
  // :method POST, :scheme https, :path /, :authority a, and expect from the static table (RFC 7541).
  const fields = Uint8Array.of(0x83, 0x87, 0x84, 1, 1, 97, 15, 20, 12)
  const request = concatBytes(
    latin1Encode('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
    http2Frame({ type: 4, flags: 0, stream: 0 }),
    http2Frame({ type: 1, flags: 4, stream: 1 }, concatBytes(fields, latin1Encode('100-continue'))),
  )
  assert.deepEqual(await thrownByShortVisit('h2', request), [])
})

test('a request for a file that is gone before its answer ends nothing else', async () => {
  const request = 'POST /htx-scene.ts HTTP/1.1\r\nhost: a\r\ncontent-length: 1\r\n\r\nb'
  assert.deepEqual(await thrownByShortVisit('http/1.1', latin1Encode(request)), [])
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
  const incoming = new IncomingBytes()
  for (let i = 0; i < 100; i += 1) incoming.push(new Uint8Array(16_384))
  assert.equal(await incoming.take(16_385), undefined)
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
    [2000, 5000, 7 * 86_400_000, 0],
  )
})
