// A prober asks a site with an agent, and the same site without one. `npm run lab -- probe` compares the times.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { anyPort, identity, newKeys, openHtx, portOf, skip } from '@myelin/fixtures/htx/htx-scene'
import {
  guessedTicket,
  type ModernRequest,
  probeClassic,
  probeModern,
  siteAlone,
} from '@myelin/fixtures/htx/site-probes'
import { startNginx } from '@myelin/fixtures/servers/server-program'
import { createTicket, type GateKey } from '@myelin/htx'
import { skipWithoutTool, verifies } from '@myelin/testkit'

const folder = mkdtempSync(join(tmpdir(), 'myelin-site-'))
writeFileSync(join(folder, 'index.html'), '<h1>Recipes</h1>')
after(() => rmSync(folder, { recursive: true }))

const classic = (line: string, headers = '', body = '') =>
  `${line} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n${headers}\r\n${body}`
const form = (body: string) => classic('POST /', `Content-Length: ${body.length}\r\n`, body)

function classicRequests(tickets: readonly string[]): string[][] {
  return [
    [classic('GET /')],
    [classic('HEAD /')],
    [classic('GET /missing')],
    ['GET / HT', classic('GET /').slice(8)],
    ['nonsense\r\n'],
    ['\x16\x03\x01bn\r\n\r\n'],
    ['GET / HTTP/1.0\r\n\r\n'],
    [classic('GET /', `X: ${'a'.repeat(16_000)}bn\r\n`)],
    [form('a=1')],
    ...tickets.flatMap((ticket) => [
      [classic('GET /', `Cookie: __Host-bn=${ticket}\r\n`)],
      [classic(`GET /?bn1=${ticket}`, 'Upgrade: websocket\r\n')],
      [form(`bn1=${ticket}`)],
    ]),
  ]
}

function modernRequests(tickets: readonly string[]): ModernRequest[] {
  return [
    { headers: { ':path': '/' } },
    { headers: { ':path': '/missing' } },
    ...tickets.flatMap((ticket) => [
      { headers: { ':path': '/', cookie: `__Host-bn=${ticket}` } },
      { headers: { ':path': `/?bn1=${ticket}` } },
      { headers: { ':path': '/', ':method': 'POST' }, body: `bn1=${ticket}` },
    ]),
  ]
}

/** A site with an agent, and tickets that must not open it: guessed, cut off, too old, and used before. */
async function hiding(site: string) {
  const keys = newKeys()
  let agents = 0
  const listener = await openHtx({ site, keys }).listen(anyPort, (stream) => {
    agents += 1
    stream.destroy()
  })
  const make = (nowMs = Date.now()) =>
    Buffer.from(
      createTicket(keys.valid[0] as GateKey, { random: systemRandom, nowMs }) ?? [],
    ).toString('base64url')
  const [port, used] = [portOf(listener), make()]
  await probeClassic(port, classic(`GET /?bn1=${used}`))
  assert.equal(agents, 1)
  const tickets = [guessedTicket(), make().slice(0, 100), make(Date.now() - 3 * 3_600_000), used]
  const twice = classic(`GET /?bn1=${make()}`, `Cookie: __Host-bn=${make()}\r\n`)
  const close = async () => {
    await listener.close()
    assert.equal(agents, 1)
  }
  return {
    port,
    tickets,
    requests: [...classicRequests(tickets), [twice]],
    [Symbol.asyncDispose]: close,
  }
}

test('a prober gets the same answers from a site with and without an agent', { skip }, async () => {
  verifies('R206', 'R210')
  await using ours = await hiding(folder)
  await using alone = await siteAlone(identity, folder)
  const ports = [ours.port, portOf(alone)]
  for (const parts of ours.requests) {
    const [own, plain] = await Promise.all(ports.map((port) => probeClassic(port, ...parts)))
    assert.match(plain?.answer ?? '', /^HTTP\/1\.1 [24]0/)
    assert.equal(own?.answer, plain?.answer, parts.join().slice(0, 40))
  }
  for (const request of modernRequests(ours.tickets)) {
    const [own, plain] = await Promise.all(ports.map((port) => probeModern(port, request)))
    assert.equal(own?.answer, plain?.answer)
  }
})

test('in front of nginx, a prober gets the bytes of nginx', {
  skip: skip || skipWithoutTool('nginx'),
}, async () => {
  await using nginx = await startNginx(';', { 'index.html': '<h1>Recipes</h1>' })
  await using ours = await hiding(`http://127.0.0.1:${nginx.port}`)
  for (const parts of ours.requests) {
    const socket = connect({ host: '127.0.0.1', port: nginx.port })
    await once(socket, 'connect')
    const chunks: Buffer[] = []
    socket
      .on('data', (chunk: Buffer) => chunks.push(chunk))
      .on('error', () => {})
      .write(parts.join(''))
    await new Promise((resolve) => socket.on('close', resolve))
    const direct = `${Buffer.concat(chunks)}`.replace(/^Date: .*/m, 'Date')
    assert.match(direct, /Server: nginx|<center>nginx/)
    assert.equal(
      (await probeClassic(ours.port, ...parts)).answer,
      direct,
      parts.join().slice(0, 40),
    )
  }
  const { answer } = await probeModern(ours.port, {
    headers: { ':path': '/', ':method': 'POST' },
    body: `bn1=${guessedTicket()}`,
  })
  assert.match(answer, /":status":405,"server":"nginx/)
})
