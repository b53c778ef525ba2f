// Visitors of a site that misuse HTTP, with and without tickets.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import {
  mkdtempDisposableSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { connect as connectHttp2 } from 'node:http2'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { connect } from 'node:tls'
import { base64urlEncode } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import {
  anyPort,
  echo,
  echoed,
  identity,
  newKeys,
  openHtx,
  portOf,
  skip,
} from '@myelin/fixtures/htx/htx-scene'
import { createTicket, type GateKey } from '@myelin/htx'
import { freePort, patientMs } from '@myelin/testkit'
import { type ByteStream, tlsListener } from '@myelin/transport'
import { siteProtocols, Visitors } from '../../src/feature/server/visitors.ts'
import { webSite } from '../../src/feature/server/web-site.ts'

const anyCertificate = { rejectUnauthorized: false }

async function hiding() {
  const keys = newKeys()
  const agents: ByteStream[] = []
  const listener = await openHtx({ keys }).listen(anyPort, (stream) => agents.push(stream))
  const session = connectHttp2(`https://127.0.0.1:${portOf(listener)}`, anyCertificate)
  session.on('error', () => {})
  const ask = (method = 'GET') => {
    const parts = { random: systemRandom, nowMs: Date.now() }
    const ticket = base64urlEncode(createTicket(keys.valid[0] as GateKey, parts) as Uint8Array)
    const headers = { ':path': `/?bn1=${ticket}`, ':method': method }
    return session.request(headers, { endStream: false }).on('error', () => {})
  }
  const close = async () => {
    session.destroy()
    await listener.close()
  }
  return { agents, session, ask, [Symbol.asyncDispose]: close }
}

test('of many tickets on one connection, only the first counts', { skip }, async () => {
  await using site = await hiding()
  const answers = await Promise.all(Array.from({ length: 30 }, () => once(site.ask(), 'response')))
  const statuses = answers.map(([headers]) => headers[':status'])
  assert.deepEqual([statuses, site.agents.length], [[200, ...Array(29).fill(404)], 1])
})

/** A site with one file that no buffer holds, and which waits only briefly for silent visitors. */
async function impatient() {
  const opened = new AsyncDisposableStack()
  const folder = opened.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-site-'))).path
  writeFileSync(join(folder, 'large'), '')
  truncateSync(join(folder, 'large'), 2 ** 30)
  const idleMsMax = 300
  const visitors = new Visitors({
    site: opened.use(webSite(folder, idleMsMax)),
    idleMsMax,
    isNamedIn: () => false,
    admit: () => undefined,
    onAgent: () => {},
  })
  opened.defer(() => visitors.close())
  const left = Promise.withResolvers<void>()
  const onSocket = (socket: Socket) => visitors.take(socket.on('close', () => left.resolve()))
  const endpoint = { host: '127.0.0.1', port: 0, family: 4 } as const
  const place = { address: '/ip4/127.0.0.1/tcp/0', endpoint, suffix: '' }
  const listener = opened.use(
    await tlsListener(identity)({ ...place, protocols: siteProtocols, onSocket }),
  )
  return { opened, folder, port: portOf(listener), left: left.promise }
}

test('a visitor who never reads a file loses the connection', {
  skip,
  timeout: patientMs(60_000),
}, async () => {
  const [modern, classic] = [await impatient(), await impatient()]
  await using _modern = modern.opened
  await using _classic = classic.opened
  const session = connectHttp2(`https://127.0.0.1:${modern.port}`, anyCertificate)
  session
    .on('error', () => {})
    .request({ ':path': '/large' })
    .on('error', () => {})
  const socket = connect({ host: '127.0.0.1', port: classic.port, ...anyCertificate })
  socket.on('error', () => {}).write('GET /large HTTP/1.1\r\nHost: localhost\r\n\r\n')
  await Promise.all([modern.left, classic.left])
  session.destroy()
  socket.destroy()
})

test('requests that wait behind another one open no file yet', {
  skip: skip || process.platform !== 'linux',
  timeout: patientMs(60_000),
}, async () => {
  const { opened, folder, port } = await impatient()
  await using _ = opened
  const socket = connect({ host: '127.0.0.1', port, ...anyCertificate })
  socket.on('error', () => {}).write('GET /large HTTP/1.1\r\nHost: localhost\r\n\r\n'.repeat(20))
  await once(socket, 'readable')
  const isLarge = (file: string) => {
    try {
      return readlinkSync(`/proc/self/fd/${file}`) === join(realpathSync(folder), 'large')
    } catch {
      // It was closed in the meantime.
      return false
    }
  }
  const open = readdirSync('/proc/self/fd').filter(isLarge)
  socket.destroy()
  assert.ok(open.length <= 1, `${open.length} files are open`)
})

test('a silent visitor is left when the server of the site leaves, and an agent needs no server', {
  skip,
  timeout: patientMs(60_000),
}, async () => {
  const server = createServer((socket) => socket.end('bye'))
  await once(server.listen(await freePort(), '127.0.0.1'), 'listening')
  const site = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  await using listener = await openHtx({ site }).listen(anyPort, echo)
  const socket = connect({ host: '127.0.0.1', port: portOf(listener), ...anyCertificate })
  assert.equal(`${Buffer.concat(await socket.toArray())}`, 'bye')
  await once(server.close(), 'close')
  const stream = await openHtx({ browser: 'none' }).dial(listener.addresses[0] as string)
  assert.deepEqual([...(await echoed(stream, Uint8Array.of(7)))], [7])
})
