// The ways of a ticket to an agent: its places in a request, keys, a proxy, a measured site, and blocked UDP.

import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createSecureServer } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import type { TLSSocket } from 'node:tls'
import type { Clock } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import {
  anyPort,
  code,
  echo,
  echoed,
  identity,
  newKeys,
  openHtx,
  portOf,
  skip,
} from '@myelin/fixtures/htx/htx-scene'
import { startNginx } from '@myelin/fixtures/servers/server-program'
import { noOpenssl } from '@myelin/fixtures/transports/quic-engines'
import { eventually, runTool, skipWithoutTool, verifies } from '@myelin/testkit'
import { quic, type StreamTransport } from '@myelin/transport'

const bytes = Buffer.from(systemRandom.fill(new Uint8Array(300_000)))
const refused = { code: 'TRANSPORT_REFUSED' }

async function assertEcho(transport: StreamTransport, address = ''): Promise<string> {
  const stream = await transport.dial(address)
  assert.ok(bytes.equals(await echoed(stream, bytes)), address)
  return stream.remoteAddress
}

/** A site without an agent, which remembers its requests. */
async function plainSite() {
  const requests: { readonly said: string; readonly isResumed: boolean }[] = []
  const sockets: TLSSocket[] = []
  const server = createSecureServer(identity, (asked, answer) => {
    const { method, url, headers } = asked
    const isResumed = (asked.socket as TLSSocket).isSessionReused()
    const note = (body = '') => {
      requests.push({ said: `${method} ${url} ${headers.cookie ?? ''} ${body}`.trim(), isResumed })
      answer.end('<p>Recipes</p>')
      server.emit('answered')
    }
    if (method === 'POST') asked.once('data', (chunk) => note(`${chunk}`))
    else note()
  })
  server.on('secureConnection', (socket) => void sockets.push(socket)).on('sessionError', () => {})
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const close = () => {
    for (const socket of sockets) socket.destroy()
    server.close()
  }
  return {
    server,
    requests,
    port,
    address: `/ip4/127.0.0.1/tcp/${port}/htx/${code}`,
    [Symbol.dispose]: close,
  }
}

test('a ticket travels in a cookie, in the query or in a form', { skip }, async () => {
  verifies('R206', 'R210')
  using site = await plainSite()
  await using listener = await openHtx().listen(anyPort, echo)
  const address = listener.addresses[0] ?? ''
  const forms = {
    cookie: /^GET \/ __Host-bn=[\w-]{172,226}$/,
    query: /^GET \/\?bn1=[\w-]{172,226}$/,
    body: /^POST \/ {2}bn1=[\w-]{172,226}$/,
  }
  for (const [carriers, form] of Object.entries(forms)) {
    await assert.rejects(openHtx({ carriers }).dial(site.address), refused)
    assert.match(site.requests.at(-1)?.said ?? '', form)
    for (const browser of ['chromium', 'none'] as const)
      for (const way of ['/htx', '/tls/ws/htx'])
        await assertEcho(openHtx({ carriers, browser }), address.replace('/htx', way))
  }
})

test('keys work from when they are issued until they are revoked, expire or are replaced', {
  skip,
}, async () => {
  verifies('R210', 'R294')
  let laterMs = 0
  const keys = newKeys({ wallMs: () => Date.now() + laterMs })
  await using listener = await openHtx({ keys }).listen(anyPort, echo)
  const [first, client] = [listener.addresses[0], openHtx()]
  const [bob] = (await keys.issue('bob')).addresses
  const [guest] = (await keys.issue('guest', { lifetimeMs: 600_000, workBits: 10 })).addresses
  const [second] = (await keys.rotate({ graceMs: 1_200_000 })).addresses
  assert.deepEqual(listener.addresses, [second])
  const working = () =>
    Promise.all(
      [first, second, bob, guest].map((one) =>
        assertEcho(client, one).then(
          () => 'yes',
          ({ code }) => code,
        ),
      ),
    )
  const no = refused.code
  assert.deepEqual(await working(), ['yes', 'yes', 'yes', 'yes'])
  await keys.revoke('bob')
  laterMs = 600_000
  assert.deepEqual(await working(), ['yes', 'yes', no, no])
  laterMs = 1_200_000
  assert.deepEqual(await working(), [no, 'yes', no, no])
})

test('a caller who skips the work gets the site, and one who gives up stops working', {
  skip,
}, async () => {
  const keys = newKeys()
  await using _listener = await openHtx({ keys }).listen(anyPort, () => assert.fail('an agent'))
  const {
    addresses: [address = ''],
    code,
  } = await keys.issue('public', { workBits: 28 })
  const lazy = Buffer.from(code, 'base64url').subarray(0, 40).toString('base64url')
  await assert.rejects(openHtx().dial(address.replace(code, lazy)), refused)
  await assert.rejects(openHtx().dial(address, { signal: AbortSignal.timeout(20) }), {
    code: 'TRANSPORT_ABORTED',
  })
})

test('a WebSocket reaches an agent behind nginx, which answers all others itself', {
  skip: skip || skipWithoutTool('nginx') || skipWithoutTool('curl'),
}, async () => {
  verifies('R208')
  const keys = newKeys()
  await using listener = await openHtx({ tls: {}, name: 'localhost', keys }).listen(
    '/ip4/127.0.0.1/tcp/0/ws/htx',
    echo,
  )
  assert.match(listener.addresses[0] ?? '', /^\/dns\/localhost\/tcp\/443\/tls\/ws\/htx\//)
  await using local = await openHtx({ tls: {}, keys }).listen('/ip4/127.0.0.1/tcp/0/ws/htx', echo)
  await assertEcho(openHtx(), local.addresses[0])
  // As docs/guides/hiding/https-camouflage.md has it.
  const server = `ssl http2; ssl_protocols TLSv1.3; ssl_certificate site.pem; ssl_certificate_key site.pem;
location = / {
  if ($http_upgrade = websocket) { proxy_pass http://127.0.0.1:${portOf(local)}; }
  proxy_http_version 1.1;
  proxy_set_header Upgrade $http_upgrade;
  proxy_set_header Connection upgrade;
  proxy_intercept_errors on;
  error_page 400 404 502 = @site;
}
location @site { }`
  await using nginx = await startNginx(server, {
    'site.pem': identity.key + identity.cert,
    'index.html': 'Recipes',
  })
  const address =
    listener.addresses[0]?.replace('/dns/localhost/tcp/443', `/dns4/localhost/tcp/${nginx.port}`) ??
    ''
  await assertEcho(openHtx(), address)
  await assert.rejects(openHtx().dial(address.replace(/[\w-]+$/, code)), refused)
  const visit = async (...words: string[]) => {
    const { stdout } = await runTool('curl', [
      '-ski',
      '--noproxy',
      '*',
      '--http1.1',
      ...words,
      `https://127.0.0.1:${nginx.port}/`,
    ])
    return stdout.replace(/^Date: .*/m, '')
  }
  assert.match(await visit(), /Server: nginx.*Recipes$/s)
  assert.equal(await visit('-H', 'Upgrade: websocket', '-H', 'Connection: upgrade'), await visit())
})

test('with calibration, a site that changes after the visit gets no ticket', { skip }, async () => {
  verifies('R294')
  await using listener = await openHtx().listen(anyPort, echo)
  await assertEcho(openHtx({ calibrate: true }), listener.addresses[0])
  using site = await plainSite()
  const tickets = () => site.requests.filter(({ said }) => said.includes('bn=')).length
  await assert.rejects(openHtx({ calibrate: true }).dial(site.address), refused)
  assert.equal(tickets(), 1)
  site.server.once('session', () => site.server.updateSettings({ maxConcurrentStreams: 7 }))
  await assert.rejects(openHtx({ calibrate: true }).dial(site.address), {
    code: 'TRANSPORT_UNTRUSTED',
    message: /site_settings/,
  })
  assert.equal(tickets(), 1)
})

test('over QUIC, a wrong ticket ends the connection', { skip: skip || noOpenssl }, async () => {
  await using listener = await openHtx({ quic: quic() }).listen(
    '/ip4/127.0.0.1/udp/0/quic-v1/htx',
    () => assert.fail('an agent'),
  )
  await assert.rejects(
    openHtx({ quic: quic() }).dial(listener.addresses[0]?.replace(/[\w-]+$/, code) ?? ''),
    refused,
  )
})

/** An agent on TCP whose UDP port swallows everything. */
async function withBlockedUdp() {
  for (let tries = 0; tries < 100; tries += 1) {
    const [listener, hole] = [await openHtx().listen(anyPort, echo), createSocket('udp4')]
    const close = async () => {
      hole.close()
      await listener.close()
    }
    const isBound = await once(hole.bind(portOf(listener), '127.0.0.1'), 'listening').then(
      () => true,
      () => false,
    )
    if (isBound) return { hole, address: listener.addresses[0] ?? '', [Symbol.asyncDispose]: close }
    await close()
  }
  throw new Error('no port is free for both TCP and UDP')
}

test('if UDP is blocked, TCP follows after a pause and with covers', {
  skip: skip || noOpenssl,
}, async () => {
  verifies('R294')
  await using agent = await withBlockedUdp()
  using one = await plainSite()
  using other = await plainSite()
  const waits: number[] = []
  const clock: Clock = {
    ...systemClock,
    // The pauses pass faster, and the limits stay. A cover lives until the test ends.
    setTimer: (delayMs, callback, options) => {
      waits.push(delayMs)
      return systemClock.setTimer(delayMs <= 2_200 ? delayMs / 5 : 60_000, callback, options)
    },
  }
  const covers = [one, other].map(({ port }) => `127.0.0.1:${port}`)
  const client = openHtx({ quic: quic(), clock, covers })
  const address = agent.address.replace(/tcp\/(\d+)/, 'udp/$1/quic-v1')
  const seen = [
    once(agent.hole, 'message'),
    once(one.server, 'answered'),
    once(other.server, 'answered'),
  ]
  assert.match(await assertEcho(client, address), /\/tcp\/\d+\/htx$/)
  await Promise.all(seen)
  assert.deepEqual(
    [...one.requests, ...other.requests].map(({ said }) => said),
    ['GET /', 'GET /'],
  )
  // The time for UDP, two covers, the pause before TCP and the one before HTX.
  assert.equal(waits.splice(0).filter((ms) => ms <= 2_200).length, 5)
  await assertEcho(client, address)
  assert.deepEqual(
    waits.filter((ms) => ms <= 2_200),
    [],
    'the next connection goes over TCP at once',
  )
})

test('the retry over TCP resumes no earlier connection', { skip }, async () => {
  using site = await plainSite()
  const clock: Clock = {
    ...systemClock,
    setTimer: (ms, ...rest) => systemClock.setTimer(ms <= 2_200 ? 1 : ms, ...rest),
  }
  const client = openHtx({ clock })
  for (const address of [
    site.address,
    site.address.replace(/tcp\/(\d+)/, 'udp/$1/quic-v1'),
    site.address,
  ])
    await assert.rejects(client.dial(address), refused)
  assert.deepEqual(
    site.requests.map(({ isResumed }) => isResumed),
    [false, false, true],
  )
})

test('a silent connection lives on through its pings and its padding', { skip }, async () => {
  await using listener = await openHtx().listen(anyPort, echo)
  for (const browser of ['chromium', 'none'] as const) {
    const due = new Set<() => void>()
    const setTimer = (_: number, callback: () => void) => {
      due.add(callback)
      return { cancel: () => void due.delete(callback) }
    }
    const stream = await openHtx({
      browser,
      padding: true,
      clock: { ...systemClock, setTimer },
    }).dial(listener.addresses[0] ?? '')
    await eventually(() => due.size >= 2, { everyMs: 0 })
    for (let round = 0; round < 5; round += 1)
      for (const callback of [...due]) if (due.delete(callback)) callback()
    assert.ok(bytes.equals(await echoed(stream, bytes)))
    assert.equal(due.size, 0, 'its timers end with it')
  }
})
