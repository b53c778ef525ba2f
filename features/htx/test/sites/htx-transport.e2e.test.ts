// The transport behind a web site, with the tests that each transport has to pass.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import { test } from 'node:test'
import { createServer, rootCertificates } from 'node:tls'
import {
  anyPort,
  authority,
  code,
  identity,
  openHtx as open,
  skip,
} from '@myelin/fixtures/htx/htx-scene'
import { noOpenssl } from '@myelin/fixtures/transports/quic-engines'
import { decodeClientHello, fingerprintOf } from '@myelin/htx/tls'
import { streamTransportCompliance, verifies } from '@myelin/testkit'
import { quic } from '@myelin/transport'
import type { BrowserName } from '../../src/feature/settings.ts'

verifies('R208', 'R209', 'R214')

const ways = [
  { name: 'HTTP/2', address: anyPort, browser: 'chromium', skip },
  { name: 'HTTP/1.1', address: anyPort, browser: 'none', skip },
  { name: 'WebSocket', address: '/ip4/127.0.0.1/tcp/0/tls/ws/htx', browser: 'chromium', skip },
  {
    name: 'QUIC',
    address: '/ip4/127.0.0.1/udp/0/quic-v1/htx',
    browser: 'chromium',
    skip: skip || noOpenssl,
  },
] as const

for (const { name, address, browser, skip } of ways)
  streamTransportCompliance(
    async () => ({
      transport: open({ browser, quic: quic() }),
      address: () => address,
      dispose: async () => {},
    }),
    { test: (title, body) => test(title, { skip }, body), name: `htx over ${name}` },
  )

test('a connection to a site has the fingerprint of the chosen browser', async () => {
  const known = {
    chromium: 't13i1516h2_8daaf6152771_cb7bf5808d99',
    'chromium-n2': 't13i1516h2_8daaf6152771_cb7bf5808d99',
    'chromium-133': 't13i1515h2_8daaf6152771_d8a2da3f94cd',
  }
  for (const [browser, ja4] of Object.entries(known)) {
    const { promise, resolve } = Promise.withResolvers<Buffer>()
    const site = createTcpServer((socket) => {
      socket
        .on('error', () => {})
        .once('data', (chunk) => {
          resolve(Buffer.from(chunk))
          socket.destroy()
        })
    })
    await once(site.listen(0, '127.0.0.1').unref(), 'listening')
    const { port } = site.address() as AddressInfo
    const dialled = open({ browser: browser as BrowserName }).dial(
      `/ip4/127.0.0.1/tcp/${port}/htx/${code}`,
    )
    await assert.rejects(dialled, { code: 'TRANSPORT_RESET' })
    const hello = decodeClientHello(await promise)
    assert.equal(hello.ok && fingerprintOf(hello.value).ja4, ja4)
    site.close()
  }
})

test('a second connection to a site resumes the TLS session of the first', { skip }, async () => {
  verifies('R215')
  const resumed: boolean[] = []
  const site = createServer({ key: identity.key, cert: identity.cert }, (socket) => {
    resumed.push(socket.isSessionReused())
    socket.on('error', () => {}).once('data', () => socket.end('HTTP/1.1 404 Not Found\r\n\r\n'))
  })
  await once(site.listen(0, '127.0.0.1').unref(), 'listening')
  const { port } = site.address() as AddressInfo
  for (const browser of ['chromium', 'none'] as const) {
    const transport = open({ browser })
    for (const _ of [1, 2])
      await assert.rejects(transport.dial(`/ip4/127.0.0.1/tcp/${port}/htx/${code}`), {
        code: 'TRANSPORT_REFUSED',
      })
  }
  site.close()
  assert.deepEqual(resumed, [false, true, false, true])
})

test('a site that is called by its name needs a valid certificate', { skip }, async () => {
  await using listener = await open().listen('/ip4/127.0.0.1/tcp/0/htx', () => {})
  const address = listener.addresses[0]?.replace('/ip4/127.0.0.1/', '/dns4/localhost/') ?? ''
  for (const browser of ['chromium', 'none'] as const) {
    const stream = await open({ browser, authorities: () => [authority?.cert ?? ''] }).dial(address)
    stream.destroy()
    const distrustful = open({ browser, authorities: () => rootCertificates })
    await assert.rejects(distrustful.dial(address), { code: 'TRANSPORT_UNTRUSTED' })
  }
})

test('lists of addresses apply to a web site too', { skip }, async () => {
  await using listener = await open({ tls: { ...identity, admits: () => false } }).listen(
    '/ip4/127.0.0.1/tcp/0/htx',
    () => assert.fail('a stream'),
  )
  await assert.rejects(open().dial(listener.addresses[0] ?? ''), { code: 'TRANSPORT_RESET' })
})
