// A site that gets its certificate from Pebble.

import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { type AddressInfo, createServer, connect as dial } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { connect } from 'node:tls'
import { silentLogger } from '@myelin/base'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import { portOf, skip as withoutOpenssl } from '@myelin/fixtures/htx/htx-scene'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, skipWithoutTool } from '@myelin/testkit'
import { SiteCertificate } from '../../src/feature/acme/site-certificate.ts'
import { ca, type Pebble, startPebble } from './pebble.ts'

const skip = withoutOpenssl || skipWithoutTool('pebble')
const name = 'www.example.test'
const listen = ['/ip4/127.0.0.1/tcp/0/htx']

const lineOf = async (agent: NodeAgent) =>
  (await agent.health()).lines.find(({ check }) => check === 'site-certificate')

/** Resolves to the serial number that a visitor sees. */
async function visit(agent: NodeAgent, pebble: Pebble): Promise<string> {
  const ca = await pebble.root()
  const socket = connect({ host: '127.0.0.1', port: portOf(agent), servername: name, ca })
  await once(socket, 'secureConnect')
  const { serialNumber } = socket.getPeerCertificate()
  socket.destroy()
  return serialNumber
}

test('a site gets a certificate that visitors trust, and keeps it', { skip }, async (t) => {
  await using pebble = await startPebble()
  const home = mkdtempSync(join(tmpdir(), 'myelin-acme-'))
  t.after(() => rmSync(home, { recursive: true }))
  const { acme, acmePort } = pebble
  const htx = { name, acme, acmePort, acmeEmail: 'admin@example.test' }
  const serialNumber = async () => {
    await using agent = await createAgent({ name: 'site', home, listen, htx, tls: { ca } })
    await eventually(async () => (await lineOf(agent))?.state === 'ok')
    return await visit(agent, pebble)
  }
  assert.equal(await serialNumber(), await serialNumber())
})

test('a certificate is renewed before its end, and stays if that fails', { skip }, async () => {
  await using pebble = await startPebble()
  let nowMs = Date.now()
  const site = await SiteCertificate.open({
    ...pebble,
    name,
    acmeEmail: undefined,
    host: '127.0.0.1',
    authorities: () => [ca],
    secret: new Uint8Array(32),
    store: memoryStore(),
    signal: new AbortController().signal,
    clock: { ...systemClock, wallMs: () => nowMs },
    random: systemRandom,
    logger: silentLogger,
  })
  await site.look()
  assert.equal(site.trouble, undefined)
  const renewsAt = async (share: number) => {
    const before = site.identity
    const { validFromDate: from, validToDate: until } = new X509Certificate(before?.cert ?? '')
    nowMs = from.getTime() + share * (until.getTime() - from.getTime())
    await site.look()
    return site.identity?.key !== before?.key
  }
  assert.deepEqual([await renewsAt(0.1), await renewsAt(0.91)], [false, true])
  await pebble[Symbol.asyncDispose]()
  assert.equal(await renewsAt(0.99), false)
})

test('an agent without a certificate runs, and says why the authority has refused', {
  skip,
}, async () => {
  await using pebble = await startPebble()
  await using other = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  await once(other, 'listening')
  const htx = { name, acme: pebble.acme, acmePort: (other.address() as AddressInfo).port }
  await using agent = await createAgent({ name: 'site', listen, htx, tls: { ca } })
  await eventually(async () => /EADDRINUSE/.test((await lineOf(agent))?.says ?? ''))
  const line = await lineOf(agent)
  assert.equal(line?.state, 'fault')
  assert.match(line.mend ?? '', /port \d+ is free and open/)
})

test('a site comes up by itself when its authority can be reached', { skip }, async (t) => {
  await using pebble = await startPebble()
  let isOpen = false
  const way = createServer((socket) => {
    if (!isOpen) return void socket.destroy()
    const far = dial(Number(new URL(pebble.acme).port), '127.0.0.1')
    for (const end of [socket, far]) t.after(() => end.destroy())
    for (const end of [socket, far]) end.on('error', () => {})
    socket.pipe(far).pipe(socket)
  }).listen(0, '127.0.0.1')
  t.after(() => way.close())
  await once(way, 'listening')
  const acme = `https://127.0.0.1:${(way.address() as AddressInfo).port}/dir`
  const htx = { name, acme, acmePort: pebble.acmePort }
  await using agent = await createAgent({ name: 'site', listen, htx, tls: { ca } })
  isOpen = true
  await eventually(async () => (await lineOf(agent))?.state === 'ok')
  await visit(agent, pebble)
})
