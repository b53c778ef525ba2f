// The TLS client that resembles a browser, with servers of others on loopback.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer as createTcpServer } from 'node:net'
import { after, test } from 'node:test'
import { createServer, type TLSSocket, type TlsOptions } from 'node:tls'
import { systemClock, systemRandom } from '@myelin/base/system'
import { Authority, skipWithoutOpenssl } from '@myelin/fixtures/certificates/certificates'
import { startServer } from '@myelin/fixtures/servers/server-program'
import { chromiumTemplates, type SessionTicket, siteVerifier } from '@myelin/htx/tls'
import { decodePemChain } from '@myelin/identity/x509'
import { skipWithoutTool } from '@myelin/testkit'
import {
  BrowserSocket,
  type BrowserSocketOptions,
} from '../../src/feature/client/browser-socket.ts'

const skip = skipWithoutOpenssl
const authority = skip ? undefined : new Authority()
after(() => authority?.dispose())
const names = 'DNS:localhost,IP:127.0.0.1'
const identity = authority?.issue(names) ?? { key: '', cert: '' }
const elliptic = authority?.issue(names, ['ec', '-pkeyopt', 'ec_paramgen_curve:P-384'])
const anchors = decodePemChain(authority?.cert ?? '')
const verifyServer = siteVerifier({
  clock: systemClock,
  anchors: anchors.ok ? anchors.value : [],
})
const [classic, newest] = [chromiumTemplates[0], chromiumTemplates.at(-1)]

function dial(port: number, options: Partial<BrowserSocketOptions> = {}): BrowserSocket {
  const template = newest as BrowserSocketOptions['template']
  const [host, nowMs, onTicket] = ['localhost', () => Date.now(), () => {}]
  const base = { template, host, random: systemRandom, nowMs, verifyServer, onTicket }
  const socket = connect({ port, host: '127.0.0.1' })
  return new BrowserSocket(socket, { ...base, ...options })
}

/** Returns each byte, and remembers what it knows of each connection. */
async function echoServer(options: TlsOptions = {}) {
  const sockets: TLSSocket[] = []
  const met: { isResumed: boolean; secret: string }[] = []
  const server = createServer({ ...identity, ...options }, (socket) => {
    sockets.push(socket)
    const secret = socket.exportKeyingMaterial(32, 'EXPORTER-x', Buffer.alloc(0)).toString('hex')
    met.push({ isResumed: socket.isSessionReused(), secret })
    socket.on('error', () => {}).pipe(socket)
  })
  server.on('tlsClientError', () => {})
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    met,
    [Symbol.asyncDispose]: async () => {
      for (const socket of sockets) socket.destroy()
      await new Promise((resolve) => server.close(resolve))
    },
  }
}

/** Returns the secret of the connection. */
async function echoed(socket: BrowserSocket, bytes: Uint8Array): Promise<string> {
  await once(socket, 'secureConnect')
  const secret = Buffer.from(socket.exportKey('EXPORTER-x', 32)).toString('hex')
  const chunks: Buffer[] = []
  socket.on('data', (chunk: Buffer) => chunks.push(chunk))
  socket.end(bytes)
  await once(socket, 'end')
  assert.deepEqual(new Uint8Array(Buffer.concat(chunks)), bytes)
  return secret
}

const parameters: readonly (readonly [string, TlsOptions])[] = [
  ['AES-128-GCM and X25519MLKEM768', { ciphers: 'TLS_AES_128_GCM_SHA256' }],
  ['AES-256-GCM and X25519', { ciphers: 'TLS_AES_256_GCM_SHA384', ecdhCurve: 'X25519' }],
  ['ChaCha20-Poly1305', { ciphers: 'TLS_CHACHA20_POLY1305_SHA256' }],
  ['P-256, which takes another ClientHello', { ecdhCurve: 'P-256' }],
  ['P-384, which takes another ClientHello', { ecdhCurve: 'P-384' }],
  ['an elliptic certificate', { ...elliptic }],
  ['a compressed certificate', { certificateCompression: ['brotli'] } as TlsOptions],
  ['a request for a certificate', { requestCert: true, rejectUnauthorized: false }],
]

for (const [title, options] of parameters)
  test(`Node.js answers with ${title}`, { skip }, async () => {
    await using server = await echoServer(options)
    for (const template of [classic, newest]) {
      const socket = dial(server.port, template && { template })
      const secret = await echoed(socket, systemRandom.fill(new Uint8Array(100_000)))
      assert.equal(server.met.at(-1)?.secret, secret)
    }
  })

test('a ticket resumes a session, with another ClientHello too', { skip }, async () => {
  for (const options of [{}, { ecdhCurve: 'P-256' }]) {
    await using server = await echoServer(options)
    const tickets: SessionTicket[] = []
    const onTicket = (ticket: SessionTicket) => void tickets.push(ticket)
    await echoed(dial(server.port, { onTicket }), new Uint8Array(10))
    const verified = () => 'a resumed session shows no certificate'
    const ticket = tickets[0]
    await echoed(dial(server.port, { ticket, verifyServer: verified }), new Uint8Array(10))
    assert.deepEqual(
      server.met.map(({ isResumed }) => isResumed),
      [false, true],
    )
    // A ticket of another server is ignored, and the connection begins anew.
    const foreign = { ...(ticket as SessionTicket), ticket: new Uint8Array(200) }
    await echoed(dial(server.port, { ticket: foreign }), new Uint8Array(10))
  }
})

test('a site needs a certificate for its name, of a trusted authority', { skip }, async () => {
  await using server = await echoServer()
  const refused = async (options: Partial<BrowserSocketOptions>, message: RegExp) => {
    const failed = new Promise<Error>((resolve) => dial(server.port, options).on('error', resolve))
    assert.match((await failed).message, message)
  }
  await refused({ host: 'example.org' }, /certificate_unknown: .* not that of example\.org/)
  const strict = siteVerifier({ clock: systemClock, anchors: [] })
  await refused({ verifyServer: strict }, /the certificate of localhost is not trusted/)
  const late = { wallMs: () => Date.now() + 10 * 24 * 3_600_000 }
  const expired = siteVerifier({ clock: late, anchors: anchors.ok ? anchors.value : [] })
  await refused({ verifyServer: expired }, /not trusted \(.*expired/)
})

test('a server without TLS 1.3, or without TLS, is refused', { skip }, async () => {
  await using old = await echoServer({ maxVersion: 'TLSv1.2' })
  const plain = createTcpServer((socket) =>
    socket.on('error', () => {}).end('HTTP/1.1 400\r\n\r\n'),
  )
  await once(plain.listen(0, '127.0.0.1').unref(), 'listening')
  const { port } = plain.address() as AddressInfo
  for (const [at, message] of [
    [old.port, /protocol_version: the server does not speak TLS 1\.3/],
    [port, /unexpected_message: the server does not speak TLS/],
  ] as const) {
    const failed = new Promise<Error>((resolve) => dial(at).on('error', resolve))
    assert.match((await failed).message, message)
  }
  plain.close()
})

const pem = { 'site.pem': `${identity.key}${identity.cert}` }

/** Waits until the stream has said the text. */
async function heard(stream: NodeJS.ReadableStream, text: string): Promise<void> {
  let all = ''
  const take = (chunk: Buffer) => {
    all += chunk
    if (all.includes(text)) stream.emit('heard')
  }
  stream.on('data', take)
  await once(stream, 'heard')
  stream.off('data', take)
}

test('OpenSSL changes keys, asks for new ones, and gets them', { skip }, async () => {
  await using server = await startServer('openssl', (port) => ({
    words: `s_server -accept 127.0.0.1:${port} -cert site.pem -tls1_3`.split(' '),
    files: pem,
  }))
  const { stdin, stdout } = server.program
  const socket = dial(server.port)
  await once(socket, 'secureConnect')
  // To its operator, "k" means a new key, and "K" one for each side.
  for (const command of ['', 'k\n', 'K\n', 'K\n']) {
    stdin.write(command)
    const there = heard(stdout, 'to the server')
    const back = heard(socket, 'to the client')
    socket.write('to the server\n')
    await there
    stdin.write('to the client\n')
    await back
    socket.updateKey()
  }
  socket.destroy()
})

test('HAProxy takes it for a visitor', { skip: skip || skipWithoutTool('haproxy') }, async () => {
  const settings = (port: number) =>
    `defaults
  mode http
  timeout connect 2s
  timeout client 10s
  timeout server 10s
frontend site
  bind 127.0.0.1:${port} ssl crt site.pem alpn http/1.1
  http-request return status 200 content-type text/plain lf-string "%[ssl_fc_protocol] %[ssl_fc_sni]"
`
  await using server = await startServer('haproxy', (port) => ({
    words: ['-db', '-f', 'haproxy.cfg'],
    files: { ...pem, 'haproxy.cfg': settings(port) },
  }))
  const socket = dial(server.port)
  await once(socket, 'secureConnect')
  assert.equal(socket.protocol, 'http/1.1')
  socket.write('GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n')
  const chunks: Buffer[] = []
  for await (const chunk of socket) chunks.push(chunk as Buffer)
  assert.match(`${Buffer.concat(chunks)}`, /^HTTP\/1\.1 200 OK.*TLSv1\.3 localhost$/s)
})
