// The routes, connections and TLS rules of the HTTP client. No name reaches the system's resolver.

import assert from 'node:assert/strict'
import crypto from 'node:crypto'
import dns from 'node:dns'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import { createServer as createTlsServer, type ServerOptions } from 'node:https'
import { syncBuiltinESMExports } from 'node:module'
import type { AddressInfo, LookupFunction } from 'node:net'
import { after, type TestContext, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { rootCertificates } from 'node:tls'
import { inspect } from 'node:util'
import { Authority, skipWithoutOpenssl as skip } from '@myelin/fixtures/certificates/certificates'
import { badServer } from '@myelin/fixtures/http/bad-servers'
import { companyProxy } from '@myelin/fixtures/http/company-proxy'
import { eventually, freePort } from '@myelin/testkit'
import { tcp } from '@myelin/transport'
import { HttpClient, type HttpClientOptions } from '@myelin/transport/http'
import { proxyVariables } from '@myelin/transport/proxy'

for (const name of proxyVariables) delete process.env[name]
const authority = skip ? undefined : new Authority()
after(() => authority?.dispose())
const { key = '', cert = '' } = authority?.issue('DNS:server.test,IP:127.0.0.1') ?? {}
const tls = { ca: authority?.cert }
const bounds = { timeoutMs: 30_000, bytesMax: 1000 }

const silent: LookupFunction = () => {}
const found: LookupFunction = (_name, _options, done) =>
  done(null, [{ address: '127.0.0.1', family: 4 }])
const unknown: LookupFunction = (_name, _options, done) =>
  done(Object.assign(new Error('unknown name'), { code: 'ENOTFOUND' }), '')

function resolveBy(t: TestContext, lookup: LookupFunction): void {
  const { lookup: own } = dns
  t.mock.method(dns, 'lookup', (...query: Parameters<LookupFunction>) =>
    query[0].endsWith('.test') ? process.nextTick(lookup, ...query) : own(...query),
  )
}

/** It answers with what it has been asked. */
async function echo(t: TestContext, secure?: ServerOptions) {
  const answer: RequestListener = ({ url, headers }, response) =>
    response.end(`${headers.host?.split(':')[0]} ${url} ${headers['proxy-authorization']}`)
  const server = secure ? createTlsServer({ key, cert, ...secure }, answer) : createServer(answer)
  let connections = 0
  server.on('connection', () => {
    connections += 1
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => void server.close().closeAllConnections())
  const { port } = server.address() as AddressInfo
  return {
    port,
    url: `http${secure ? 's' : ''}://server.test:${port}/a?b`,
    connections: () => connections,
  }
}

async function get(url: string, options: HttpClientOptions): Promise<string> {
  using client = new HttpClient({ tls, ...options })
  return Buffer.from((await client.ask(url, bounds)).body).toString()
}

const echoed = 'server.test /a?b undefined'
const only = (url: string) => ({ proxy: { url } })

function proxyInEnvironment(t: TestContext, url: string): void {
  process.env.HTTPS_PROXY = url
  t.after(() => delete process.env.HTTPS_PROXY)
}

for (const [what, secure, forwardsPlain] of [
  ['https', {}, true],
  ['http in a tunnel', undefined, false],
  ['forwarded http', undefined, true],
] as const) {
  test(`${what} takes the proxy if the direct attempt fails or hangs`, { skip }, async (t) => {
    const isForwarded = forwardsPlain && !secure
    const { url } = await echo(t, secure)
    const proxy = await companyProxy(t, { login: 'ann:sesame', refusesConnect: isForwarded })
    proxyInEnvironment(t, proxy.url.replace('//', '//ann:sesame@'))
    for (const lookup of [unknown, silent]) {
      resolveBy(t, lookup)
      assert.equal(await get(url, { forwardsPlain }), echoed)
    }
    resolveBy(t, unknown)
    const rules = { proxy: { bypass: ['test'] } }
    await assert.rejects(get(url, { forwardsPlain, rules }), {
      fault: 'unreached',
      code: 'ENOTFOUND',
    })
    assert.equal(proxy.asked.length, 2)
  })

  test(`${what} goes around the proxy of the environment, and never around that of the settings`, {
    skip,
  }, async (t) => {
    const { url } = await echo(t, secure)
    const bad = {
      answer: ({ socket }: { socket: NodeJS.WritableStream }) =>
        socket.end('HTTP/1.1 403 No\r\n\r\n'),
    }
    const { port, requests } = await badServer(t, { bad, status: 403, tls: undefined })
    const proxy = { url: `127.0.0.1:${port}` }
    resolveBy(
      t,
      (...query) => void eventually(() => requests.length > 0).then(() => found(...query)),
    )
    proxyInEnvironment(t, proxy.url)
    assert.equal(await get(url, { forwardsPlain }), echoed)
    await assert.rejects(get(url, { forwardsPlain, rules: only(proxy.url) }), {
      fault: 'unreached',
      message: /HTTP 403/,
    })
  })

  test(`${what} names both routes if both fail`, { skip }, async (t) => {
    const { url } = await echo(t, secure)
    resolveBy(t, unknown)
    proxyInEnvironment(t, `ann:sesame@127.0.0.1:${await freePort()}`)
    const asking = get(url, { forwardsPlain })
    await assert.rejects(asking, {
      code: 'ENOTFOUND',
      message: /proxy cannot be reached.*; directly, /,
    })
    assert.doesNotMatch(await asking.catch(inspect), /sesame|a\?b/)
  })
}

test('sessions and requests send a refused login once between them, and a new one at once', {
  skip,
}, async (t) => {
  const [plain, secure] = [await echo(t), await echo(t, {})]
  const { url, logins } = await companyProxy(t, { login: 'ann:new' })
  let password = 'old'
  const proxy = { url, user: 'ann', password: () => password }
  const options = { rules: { proxy }, forwardsPlain: true }
  const dial = async () =>
    (await tcp({ proxy }).dial(`/dns/server.test/tcp/${plain.port}`)).destroy()
  const ways = [dial, () => get(plain.url, options), () => get(secure.url, options)]
  for (const first of [0, 1, 2]) {
    password = `old${first}`
    for (const _round of [1, 2])
      await Promise.all(
        [...ways.slice(first), ...ways].map((way) =>
          assert.rejects(way, /not sent again for 15 min/),
        ),
      )
  }
  assert.deepEqual(logins, ['ann:old0', 'ann:old1', 'ann:old2'])
  password = 'new'
  assert.deepEqual(await Promise.all(ways.map((way) => way())), [undefined, echoed, echoed])
})

test('a refusal counts although the dial has been given up', async (t) => {
  const stop = new AbortController()
  const answer = ({ socket }: { socket: NodeJS.WritableStream }) => {
    stop.abort()
    socket.write('HTTP/1.1 407 No\r\n\r\n')
  }
  const { port, requests } = await badServer(t, { bad: { answer }, status: 407, tls: undefined })
  const transport = tcp({ proxy: { url: `ann:old@127.0.0.1:${port}` } })
  await assert.rejects(transport.dial('/dns/hub.test/tcp/443', { signal: stop.signal }), {
    code: 'TRANSPORT_ABORTED',
  })
  await assert.rejects(transport.dial('/dns/hub.test/tcp/443'), /not sent again/)
  assert.equal(requests.length, 1)
})

test('a server that was reached directly and now refuses is not waited for at a silent proxy', async (t) => {
  resolveBy(t, found)
  const proxy = await badServer(t, { bad: { answer() {} }, status: 200, tls: undefined })
  const server = createServer((_request, response) => response.end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://server.test:${(server.address() as AddressInfo).port}`
  proxyInEnvironment(t, `127.0.0.1:${proxy.port}`)
  using client = new HttpClient()
  await client.ask(url, bounds)
  await once(server.close(), 'close')
  await assert.rejects(client.ask(url, bounds), { fault: 'unreached', code: 'ECONNREFUSED' })
  assert.match(proxy.requests.join(), /^CONNECT server.test/)
})

test('a client keeps its connection only with idleMs, also in a tunnel', {
  skip,
}, async (t) => {
  const proxy = await companyProxy(t)
  for (const [idleMs, count] of [
    [undefined, 3],
    [60_000, 1],
  ]) {
    const { url, connections } = await echo(t, {})
    using client = new HttpClient({ tls, idleMs, rules: only(proxy.url) })
    for (const _ of [1, 2, 3]) await client.ask(url, bounds)
    assert.equal(connections(), count)
  }
})

test('the TLS rules and a client certificate apply', { skip }, async (t) => {
  resolveBy(t, found)
  const { url } = await echo(t, { maxVersion: 'TLSv1.2', ciphers: 'ECDHE-RSA-AES128-GCM-SHA256' })
  const authorities = () => [authority?.cert ?? '']
  assert.equal(await get(url, { tls: {}, rules: { authorities } }), echoed)
  for (const rules of [{ versionMin: '1.3' }, { suites: ['ECDHE-RSA-AES256-GCM-SHA384'] }] as const)
    await assert.rejects(get(url, { rules }), { fault: 'handshake' })
  await assert.rejects(get(url, { tls: { ca: rootCertificates[0] }, rules: { authorities } }), {
    fault: 'handshake',
  })
  const mutual = await echo(t, { ca: authority?.cert, requestCert: true })
  assert.equal(await get(mutual.url, { tls: { ...tls, key, cert } }), echoed)
  await assert.rejects(get(mutual.url, {}), { code: /CERTIFICATE_REQUIRED|ECONNRESET/ })
})

test('in FIPS mode, only groups on NIST curves are offered', { skip }, async (t) => {
  resolveBy(t, found)
  const [other, nist] = [
    await echo(t, { ecdhCurve: 'X25519' }),
    await echo(t, { ecdhCurve: 'P-384' }),
  ]
  assert.equal(await get(other.url, {}), echoed)
  const mode = t.mock.method(crypto, 'getFips', () => 1)
  t.after(() => {
    mode.mock.restore()
    syncBuiltinESMExports()
  })
  syncBuiltinESMExports()
  await assert.rejects(get(other.url, {}), { fault: 'handshake' })
  assert.equal(await get(nist.url, {}), echoed)
})

test('a signal ends a stream, and so does closing the client', async (t) => {
  const answer = ({ socket }: { socket: NodeJS.WritableStream }) =>
    socket.write(
      'HTTP/1.1 100 Go\r\n\r\nHTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n',
    )
  const { port, open } = await badServer(t, { bad: { answer }, status: 200, tls: undefined })
  const [client, stop] = [new HttpClient(), new AbortController()]
  for (const end of [() => stop.abort(), () => client[Symbol.dispose]()]) {
    const signal = stop.signal.aborted ? undefined : stop.signal
    const stream = await client.open(`http://127.0.0.1:${port}`, { timeoutMs: Infinity, signal })
    const chunks = stream[Symbol.asyncIterator]()
    assert.equal(`${(await chunks.next()).value}`, 'a')
    end()
    await assert.rejects(chunks.next())
    await eventually(() => open.size === 0)
  }
})

test('a proxy gets credentials without TLS only if the settings name it', async (t) => {
  resolveBy(t, unknown)
  const [{ url }, proxy] = [await echo(t), await companyProxy(t)]
  proxyInEnvironment(t, proxy.url)
  for (const [address, options, headers] of [
    [url, { hasCredentials: true }, {}],
    [url, {}, { Authorization: 'Bearer a' }],
    [url, { forwardsPlain: true }, { 'x-api-key': 'a' }],
    [url.replace('//', '//ann:sesame@'), { forwardsPlain: true }, {}],
  ] as const) {
    const ask = async (rules: HttpClientOptions['rules']) => {
      using client = new HttpClient({ ...options, rules })
      return (await client.ask(address, { ...bounds, headers })).status
    }
    proxy.asked.length = 0
    await assert.rejects(ask({}), { code: 'ENOTFOUND' })
    assert.deepEqual(proxy.asked, [])
    assert.equal(await ask(only(proxy.url)), 200)
  }
})

test('a client that follows fetch takes HTTP_PROXY with the switch of Node.js', {
  skip,
}, async (t) => {
  resolveBy(t, found)
  const proxy = await companyProxy(t)
  t.mock.property(process, 'env', { HTTP_PROXY: proxy.url, NODE_USE_ENV_PROXY: '1' })
  for (const { url } of [await echo(t), await echo(t, {})])
    for (const followsFetch of [false, true]) {
      proxy.asked.length = 0
      assert.equal(await get(url, { followsFetch }), echoed)
      assert.equal(proxy.asked.length, Number(followsFetch))
    }
})

test('a POST that the proxy has got is not sent directly as well', async (t) => {
  const connected = Promise.withResolvers<void>()
  let posts = 0
  const server = createServer(async (_request, response) => {
    posts += 1
    const status = posts === 1 ? 201 : 409
    await connected.promise
    response.writeHead(status).end()
  })
  let connections = 0
  server.on('connection', () => ++connections === 2 && setTimeout(connected.resolve, 100))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => void server.close().closeAllConnections())
  resolveBy(t, (...query) => void eventually(() => posts > 0).then(() => found(...query)))
  proxyInEnvironment(t, (await companyProxy(t)).url)
  using client = new HttpClient({ forwardsPlain: true })
  const url = `http://server.test:${(server.address() as AddressInfo).port}`
  const { status } = await client.ask(url, { ...bounds, method: 'POST', body: 'a' })
  assert.deepEqual([status, posts], [201, 1])
})

test('the page 404 of a proxy does not win against a slow server', async (t) => {
  const { url } = await echo(t)
  const answer = ({ socket }: { socket: NodeJS.WritableStream }) =>
    socket.end('HTTP/1.1 404 No\r\nContent-Length: 0\r\n\r\n')
  const { port, requests } = await badServer(t, { bad: { answer }, status: 404, tls: undefined })
  const late = () => eventually(() => requests.length > 0).then(() => sleep(100))
  resolveBy(t, (...query) => void late().then(() => found(...query)))
  proxyInEnvironment(t, `127.0.0.1:${port}`)
  assert.equal(await get(url, { forwardsPlain: true }), echoed)
})

test('the field Host names the certificate, and a server that needs one is never asked without TLS', {
  skip,
}, async (t) => {
  const { port } = await echo(t, authority?.issue('DNS:server.test'))
  using client = new HttpClient({ tls })
  const ask = (headers = {}) => client.ask(`https://127.0.0.1:${port}`, { ...bounds, headers })
  await assert.rejects(ask(), { fault: 'handshake' })
  assert.equal((await ask({ Host: 'server.test:8' })).status, 200)
  const plain = await echo(t)
  await assert.rejects(get(plain.url, { isTrusted: async () => false }), { fault: 'handshake' })
})
