// What a site sees of an agent, beside what it sees of Chromium.

import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer as createHttp2Server, type Http2Server } from 'node:http2'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { createServer as createTlsServer, type TLSSocket } from 'node:tls'
import {
  type ClientHello,
  currentChromium,
  decodeClientHello,
  fingerprintOf,
} from '@myelin/privacy/tls'
import { verifies } from '@myelin/testkit'
import { chromiumPath, withoutChromium } from './dashboard-scene.ts'
import { code, identity, openHtx, skip } from './htx-scene.ts'

interface Site extends AsyncDisposable {
  readonly port: number
  /** The first message of each visitor. */
  readonly hellos: ClientHello[]
}

/** `meet` gets each connection after its TLS handshake. */
async function openSite(protocol: string, meet: (socket: TLSSocket) => void): Promise<Site> {
  const hellos: ClientHello[] = []
  const sockets = new Set<Socket>()
  const secure = createTlsServer({ ...identity, ALPNProtocols: [protocol] }, meet)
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
  const records: Buffer[] = []
  const { promise, resolve } = Promise.withResolvers<void>()
  await using site = await openSite('h2', (socket) => {
    socket
      .on('error', () => {})
      .on('data', (chunk: Buffer) => {
        if (records.push(chunk) === 2) resolve()
      })
  })
  const visit = visitAsAgent(site)
  await promise
  // Captured from Chromium 156: its settings, and a window of 15 MiB.
  const settings =
    '00001804000000000000010001000000020000000000040060000000060004000000000408000000000000ef0001'
  assert.equal(
    records[0]?.toString('hex'),
    `${Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n').toString('hex')}${settings}`,
  )
  // A request on stream 1 that depends on nothing, with the highest weight.
  assert.match(records[1]?.toString('hex') ?? '', /^00....01240000000180000000ff82/)
  await site[Symbol.asyncDispose]()
  await visit
})

/** Answers each request with a page, and remembers the headers. */
function pageServer(seen: string[][]): Http2Server {
  return createHttp2Server((asked, answer) => {
    seen.push(asked.rawHeaders)
    answer.end('<p>Recipes</p>')
  })
}

/** It reaches nothing but the site, whose name is `localhost` for it too. */
async function visitAsChromium({ port }: Site): Promise<void> {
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
    { stdio: 'ignore', timeout: 60_000, killSignal: 'SIGKILL' },
  )
  await once(browser, 'exit')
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
  timeout: 120_000,
}, async () => {
  verifies('R222', 'R252')
  const seen: string[][] = []
  const pages = pageServer(seen)
  await using site = await openSite('h2', (socket) => void pages.emit('connection', socket))
  await visitAsChromium(site)
  const [browser, browserHello] = [seen[0], site.hellos[0]]
  const before = site.hellos.length
  seen.length = 0
  await visitAsAgent(site)
  const [agent, agentHello] = [seen[0], site.hellos[before]]
  assert.ok(browser && agent && browserHello && agentHello)
  assert.equal(fingerprintOf(agentHello).ja4, fingerprintOf(browserHello).ja4)
  const described = (headers: readonly string[]) =>
    headers
      .join('\n')
      .replace('HeadlessChrome', 'Chrome')
      .replace(/\ncookie\n.*/, '')
  assert.equal(described(agent), described(browser))
})
