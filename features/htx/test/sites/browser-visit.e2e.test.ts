// What a site sees of an agent, beside what it sees of Chromium.

import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer as createHttp2Server, type Http2Server } from 'node:http2'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Duplex, duplexPair } from 'node:stream'
import { test } from 'node:test'
import { createServer as createTlsServer, type TLSSocket } from 'node:tls'
import { chromiumPath, withoutChromium } from '@myelin/fixtures/assistants/dashboard-scene'
import { profileOf } from '@myelin/fixtures/htx/hello-profile'
import { code, identity, openHtx, skip } from '@myelin/fixtures/htx/htx-scene'
import {
  type ClientHello,
  chromiumHeaderBlock,
  currentChromium,
  decodeClientHello,
  fingerprintOf,
} from '@myelin/htx/tls'
import { eventually, patientMs, verifies } from '@myelin/testkit'
import { Http2Reader, http2Types } from '../../src/feature/client/http2-frames.ts'

interface Site extends AsyncDisposable {
  readonly port: number
  /** The first message of each visitor. */
  readonly hellos: ClientHello[]
}

/** `meet` gets each connection after its TLS handshake. */
async function openSite(meet: (socket: TLSSocket) => void): Promise<Site> {
  const hellos: ClientHello[] = []
  const sockets = new Set<Socket>()
  const secure = createTlsServer({ ...identity, ALPNProtocols: ['h2', 'http/1.1'] }, meet)
  secure.on('tlsClientError', () => {})
  const server = createServer((socket) => {
    sockets.add(socket)
    socket
      .on('error', () => {})
      .once('data', (chunk: Buffer) => {
        const hello = decodeClientHello(new Uint8Array(chunk))
        if (hello.ok) hellos.push(hello.value)
        socket.pause().unshift(chunk)
        secure.emit('connection', socket)
      })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    hellos,
    [Symbol.asyncDispose]: async () => {
      for (const socket of sockets) socket.destroy()
      await new Promise((resolve) => server.close(resolve))
    },
  }
}

async function visitAsAgent({ port }: Site, way = ''): Promise<void> {
  await openHtx()
    .dial(`/dns4/localhost/tcp/${port}${way}/htx/${code}`)
    .catch(() => {})
}

test('HTTP/2 begins with the bytes that Chromium 156 sends', { skip }, async () => {
  let [plain, wire] = ['', '']
  await using site = await openSite((socket) => {
    socket
      .on('error', () => {})
      .on('data', (chunk: Buffer) => {
        plain += chunk.toString('hex')
      })
  })
  // Node.js may join the content of records, so their bounds are read on the way.
  await using tap = createServer((near) => {
    const far = connect(site.port, '127.0.0.1')
    for (const socket of [near, far]) socket.on('error', () => {})
    far.on('close', () => near.destroy())
    near.on('data', (chunk: Buffer) => {
      wire += chunk.toString('hex')
    })
    near.pipe(far).pipe(near)
  })
  await once(tap.listen(0, '127.0.0.1'), 'listening')
  const visit = visitAsAgent({ ...site, port: (tap.address() as AddressInfo).port })
  // Captured from Chromium 156: its settings, and a window of 15 MiB.
  const settings =
    '00001804000000000000010001000000020000000000040060000000060004000000000408000000000000ef0001'
  const first = `${Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n').toString('hex')}${settings}`
  await eventually(() => plain.length > first.length)
  assert.equal(plain.slice(0, first.length), first)
  // These 70 bytes have a record to themselves, with its type and tag (RFC 8446 §5.2).
  assert.ok(wire.includes('1703030057'))
  // A request on stream 1 that depends on nothing, with the highest weight.
  assert.match(plain.slice(first.length), /^00....01240000000180000000ff82/)
  await site[Symbol.asyncDispose]()
  await visit
})

/** Answers each request with a page that opens a WebSocket, and remembers the headers. */
function pageServer(seen: string[][]): Http2Server {
  return createHttp2Server((asked, answer) => {
    seen.push(asked.rawHeaders)
    // The picture keeps the page loading until the test has seen the WebSocket.
    if (asked.url !== '/') return
    answer.setHeader('content-type', 'text/html')
    answer.end('<script>new WebSocket(location.href.replace("https", "wss"))</script><img src=/a>')
  })
}

/** It reaches nothing but the site, whose name is `localhost` for it too. */
async function visitAsChromium({ port }: Site, seen: Promise<void>): Promise<void> {
  const profile = mkdtempSync(join(tmpdir(), 'myelin-chromium-'))
  const words = [
    '--headless=new --no-sandbox --disable-gpu --disable-dev-shm-usage --no-first-run',
    '--disable-background-networking --disable-component-update --disable-sync',
    `--ignore-certificate-errors --user-data-dir=${profile}`,
  ]
  const rules = '--host-resolver-rules=MAP localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1'
  const page = `https://localhost:${port}/`
  const browser = spawn(
    chromiumPath as string,
    [...words.join(' ').split(' '), rules, '--dump-dom', page],
    { stdio: 'ignore', timeout: patientMs(60_000), killSignal: 'SIGKILL' },
  )
  const ended = once(browser, 'exit')
  await Promise.race([seen, ended])
  browser.kill()
  await ended
  rmSync(profile, { recursive: true, force: true, maxRetries: 5 })
}

function skipWithoutThisVersion(): string | false {
  if (skip || withoutChromium) return skip || withoutChromium
  const version = `${execFileSync(chromiumPath as string, ['--version'], { stdio: 'pipe' })}`
  const [, major] = /(\d+)\./.exec(version) ?? []
  return Number(major) === currentChromium.major ? false : `there is no template for ${version}`
}

test('the Chromium of this machine looks the same to a site', {
  skip: skipWithoutThisVersion(),
  timeout: patientMs(120_000),
}, async () => {
  verifies('R222', 'R252')
  const [seen, blocks] = [[] as string[][], [] as Uint8Array[]]
  const pages = pageServer(seen)
  const upgraded = Promise.withResolvers<void>()
  await using site = await openSite((socket) => {
    socket.on('error', () => {})
    if (socket.alpnProtocol === 'h2') pages.emit('connection', noting(socket, blocks))
    else socket.once('data', () => socket.end(() => upgraded.resolve()))
  })
  const visit = async (visitor: () => Promise<void>) => {
    await visitor()
    const hellos = site.hellos.splice(0)
    const isForPage = (hello: ClientHello) => fingerprintOf(hello).ja4.includes('h2_')
    const [page, webSocket] = [hellos.find(isForPage), hellos.find((one) => !isForPage(one))]
    const [headers, block] = [seen.splice(0)[0], blocks.splice(0)[0]]
    assert.ok(page && webSocket && headers && block)
    // A browser comes back with a ticket, for which there is another test.
    const profiles = [page, webSocket].map((hello) =>
      profileOf({ ...hello, extensions: hello.extensions.filter(({ type }) => type !== 0x29) }),
    )
    return { profiles, ja4: fingerprintOf(page).ja4, headers, block }
  }
  const browser = await visit(() => visitAsChromium(site, upgraded.promise))
  const agent = await visit(() => visitAsAgent(site).then(() => visitAsAgent(site, '/tls/ws')))
  assert.deepEqual([agent.ja4, agent.profiles], [browser.ja4, browser.profiles])
  const described = (headers: readonly string[]) =>
    headers
      .join('\n')
      .replace('HeadlessChrome', 'Chrome')
      .replace(/\ncookie\n.*/, '')
  assert.equal(described(agent.headers), described(browser.headers))
  const pairs = browser.headers.flatMap((name, at) =>
    at % 2 === 0 ? [[name, browser.headers[at + 1] ?? ''] as const] : [],
  )
  assert.deepEqual(chromiumHeaderBlock(pairs), browser.block)
})

/** Passes a connection of HTTP/2 on, and notes the compressed headers of its requests. */
function noting(socket: TLSSocket, blocks: Uint8Array[]): Duplex {
  const [outer, inner] = duplexPair()
  const reader = new Http2Reader(({ type }, payload) => {
    if (type === http2Types.headers) blocks.push(new Uint8Array(payload.subarray(5)))
  })
  let prefaceBytes = 24
  socket.on('data', (chunk: Buffer) => {
    reader.push(chunk.subarray(prefaceBytes))
    prefaceBytes = 0
  })
  socket.pipe(outer).pipe(socket)
  return inner
}
