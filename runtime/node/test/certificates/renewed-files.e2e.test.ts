// Other programs renew the files of certificates while the agent runs.

import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { connect as connectPlain } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { connect } from 'node:tls'
import type { Logger } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { addressOf, CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { selfSigned } from '@myelin/identity/x509'
import { coreOf, createAgent, loadConfiguration, type NodeAgent, startDaemon } from '@myelin/node'
import { VirtualClock, verifies } from '@myelin/testkit'
import { portOf } from './line.ts'

const folder = await mkdtemp(join(tmpdir(), 'myelin-renewed-'))
after(() => rm(folder, { recursive: true }))
const listen = ['/ip4/127.0.0.1/tcp/0/tls']

const made = () => selfSigned(['127.0.0.1'], { clock: systemClock, random: systemRandom })

async function write(name: string, text: string): Promise<string> {
  const path = join(folder, name)
  await writeFile(path, text)
  return path
}

/** A pair of files of its own, and how to write others there. */
async function tlsFiles(name: string) {
  const renew = async (text: { readonly cert: string; readonly key: string }) => ({
    certificateFile: await write(`${name}.pem`, text.cert),
    keyFile: await write(`${name}.key`, text.key),
  })
  return { settings: await renew(await made()), renew }
}

/** The certificate that a new connection is shown, as PEM without its line ends. */
function shownBy({ addresses }: NodeAgent): Promise<string> {
  return new Promise((resolve, reject) => {
    const port = portOf(addresses[0] ?? '')
    const socket = connect({ port, host: '127.0.0.1', rejectUnauthorized: false }, () => {
      resolve(socket.getPeerCertificate().raw.toString('base64'))
      socket.destroy()
    }).on('error', reject)
  })
}

/** The same at a door for bundles, where both sides say first that they can do TLS (RFC 9174 §4.2). */
function shownToBundles({ network: { bundles } }: NodeAgent): Promise<string> {
  return new Promise((resolve, reject) => {
    const plain = connectPlain(portOf(bundles?.addresses[0] ?? ''), '127.0.0.1')
    plain.on('error', reject).write(Uint8Array.of(...Buffer.from('dtn!'), 4, 1))
    plain.once('data', () => {
      const socket = connect({ socket: plain, rejectUnauthorized: false }, () => {
        resolve(socket.getPeerCertificate().raw.toString('base64'))
        socket.destroy()
      }).on('error', reject)
    })
  })
}

const bodyOf = (pem: string) => pem.replace(/-----[^-]+-----|\s/g, '')

/** Resolves with the text of the next line of a kind. */
function listening() {
  const waiting = new Map<string, (text: string) => void>()
  const logger: Logger = {
    log: (_level, event, fields) => waiting.get(event)?.(JSON.stringify(fields)),
    child: () => logger,
  }
  const next = (event: string) =>
    new Promise<string>((resolve) => {
      waiting.set(event, resolve)
    })
  return { logger, next }
}

test('a renewed TLS certificate is shown within a minute, without a command', async () => {
  verifies('R175')
  const clock = new VirtualClock(Date.now())
  const { logger, next } = listening()
  const { settings, renew } = await tlsFiles('minute')
  await using agent = await createAgent({ listen, tls: settings, clock, logger })
  const renewed = await made()
  // As certbot does it: first the one file, then the other.
  const refused = next('certificate-files-refused')
  const certificateFile = await write('minute.pem', renewed.cert)
  await clock.advance(30_000)
  const told = await refused
  for (const file of [settings.keyFile, certificateFile]) assert(told.includes(file), told)
  assert.notEqual(await shownBy(agent), bodyOf(renewed.cert))
  const taken = next('certificate-files-renewed')
  await renew(renewed)
  await clock.advance(30_000)
  await taken
  assert.equal(await shownBy(agent), bodyOf(renewed.cert))
})

test('neighbours for bundles are shown a renewed certificate, too', async () => {
  const clock = new VirtualClock(Date.now())
  const { logger, next } = listening()
  const first = await made()
  const { settings, renew } = await tlsFiles('bundles')
  const caFile = await write('bundles-ca.pem', first.cert)
  const dtn = { isOn: true, requireTls: true, listen: ['/ip4/127.0.0.1/tcp/0/tcpcl'] }
  await using agent = await createAgent({ tls: { ...settings, caFile }, dtn, clock, logger })
  const before = await shownToBundles(agent)
  const renewed = await made()
  assert.notEqual(before, bodyOf(renewed.cert))
  const taken = next('certificate-files-renewed')
  await renew(renewed)
  await clock.advance(30_000)
  await taken
  // The doors for sessions follow the same files, and may have told first.
  let shown = before
  for (let i = 0; i < 100 && shown === before; i += 1) shown = await shownToBundles(agent)
  assert.equal(shown, bodyOf(renewed.cert))
})

test('a reload takes renewed files over at once, and refuses half of one', async () => {
  const { settings, renew } = await tlsFiles('reload')
  const caFile = await write('reload-ca.pem', (await made()).cert)
  const loaded = loadConfiguration({ code: { listen, tls: { ...settings, caFile } } })
  assert(loaded.ok)
  const configuration = loaded.value
  await using daemon = await startDaemon({
    configuration,
    home: join(folder, 'home'),
    logger: listening().logger,
    readAgain: async () => configuration,
  })
  const renewed = await made()
  await renew(renewed)
  assert.deepEqual(await daemon.reload(), {
    changed: ['tls.keyFile', 'tls.certificateFile'],
    waiting: [],
  })
  assert.equal(await shownBy(daemon.agent), bodyOf(renewed.cert))
  const next = await made()
  await renew({ ...next, cert: next.cert.slice(0, 200) })
  await assert.rejects(daemon.reload(), /tls\.certificateFile \(.*reload\.pem\)/)
  await renew(next)
  const whole = await write('reload-ca.pem', `${next.cert}${next.cert.slice(0, 200)}`)
  await assert.rejects(daemon.reload(), { code: 'NODE_CONFIGURATION', message: /tls\.caFile/ })
  assert.equal(await shownBy(daemon.agent), bodyOf(renewed.cert))
  await rm(whole)
  await assert.rejects(daemon.reload(), { code: 'NODE_CONFIGURATION', message: /ENOENT/ })
  assert.equal(await shownBy(daemon.agent), bodyOf(renewed.cert))
})

test('who dials believes renewed authorities, and those of before no more', async () => {
  const [first, second] = [await made(), await made()]
  const clock = new VirtualClock(Date.now())
  await using alice = await createAgent({ listen, tls: first, clock })
  await using bella = await createAgent({ listen, tls: second, clock })
  const { logger, next } = listening()
  const caFile = await write('authorities.pem', first.cert)
  await using bob = await createAgent({ tls: { caFile }, clock, logger })
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  const token = await bella.invite()
  await assert.rejects(bob.join(token), { code: 'TRANSPORT_UNTRUSTED' })
  const taken = next('certificate-files-renewed')
  await write('authorities.pem', second.cert)
  await clock.advance(30_000)
  await taken
  await bob.join(token)
  await bob.disconnect(alice.id)
  await assert.rejects(bob.connect(alice.addresses[0] ?? ''), { code: 'TRANSPORT_UNTRUSTED' })
})

test('agents are judged by renewed anchors, and show a renewed chain', async () => {
  const clock = new VirtualClock(Date.now())
  await using before = await CertifiedSwarm.open(clock)
  await using swarm = await CertifiedSwarm.open(clock)
  const { logger, next } = listening()
  const [old, alice] = [await before.agent('old'), await swarm.agent('alice')]
  const anchorsFile = await write('anchors.pem', before.anchors)
  const chainFile = await write('chain.pem', old.chain)
  const files = { anchors: undefined, anchorsFile, chainFile }
  const bob = await swarm.agent('bob', { shows: 'nothing', certificates: files, logger })
  const shown = () => bob.agent.security.certificates.credentials?.chain[0]
  assert.deepEqual(shown(), old.issued.certificate.encoded)
  await assert.rejects(alice.agent.connect(addressOf(bob)), { code: 'SESSION_CERTIFICATE' })
  const taken = next('certificate-files-renewed')
  await write('anchors.pem', swarm.anchors)
  await write('chain.pem', alice.chain)
  await clock.advance(30_000)
  await taken
  assert.deepEqual(shown(), alice.issued.certificate.encoded)
  const judged = coreOf(bob.agent).security.certificates.peers?.judge(alice.agent.id, {
    chain: [alice.issued.certificate.encoded, ...alice.issued.chain.slice(1)],
    ocsp: undefined,
  })
  assert.equal(judged?.isValid, true)
})

test('a key of another certificate is refused at the start, with the names of both files', async () => {
  const one = await made()
  const { privateKey: ec } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' })
  const { privateKey: rsa } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  const cert = await write('wrong.pem', one.cert)
  for (const key of [ec, rsa]) {
    const keyFile = await write(
      'wrong.key',
      key.export({ type: 'pkcs8', format: 'pem' }).toString(),
    )
    const both = (settings: string, file: string) =>
      new RegExp(`${settings}.keyFile \\(${keyFile}\\).*${settings}.${file} \\(${cert}\\)`)
    await assert.rejects(createAgent({ tls: { keyFile, certificateFile: cert } }), {
      code: 'NODE_CONFIGURATION',
      message: both('tls', 'certificateFile'),
    })
    await assert.rejects(createAgent({ certificates: { keyFile, chainFile: cert } }), {
      code: 'NODE_CERTIFICATE',
      message: both('certificates', 'chainFile'),
    })
  }
})
