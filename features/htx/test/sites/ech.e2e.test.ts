// Encrypted Client Hello with the TLS server of Go, which decrypts it.

import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { ByteWriter, utf8Encode } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { X25519KeyPair } from '@myelin/crypto'
import { Authority, skipWithoutOpenssl } from '@myelin/fixtures/certificates/certificates'
import { code, openHtx } from '@myelin/fixtures/htx/htx-scene'
import { chromiumTemplates } from '@myelin/htx/tls'
import { patientMs, runTool, skipWithoutTool, verifies } from '@myelin/testkit'
import { BrowserSocket } from '../../src/feature/client/browser-socket.ts'

const skip = skipWithoutOpenssl || skipWithoutTool('go')
const [publicName, host] = ['front.example', 'hidden.example']
const pair = X25519KeyPair.generate(systemRandom)
let folder = ''
const servers: ChildProcess[] = []
/** Of a server that takes the first ClientHello, and of one that asks for another. */
const ports: number[] = []

/** The format that sites publish (RFC 9849 §4). */
function configOf({ publicKey }: X25519KeyPair): Uint8Array {
  const content = new ByteWriter(256).u8(7).u16(0x20).bytes16(publicKey)
  // HKDF-SHA256 with AES-128-GCM; names of up to 64 bytes.
  content.u16(4).u16(1).u16(1).u8(64).u8(publicName.length).put(utf8Encode(publicName)).u16(0)
  return new ByteWriter(256).u16(0xfe0d).bytes16(content.view()).finish()
}

before(async () => {
  if (skip) return
  folder = mkdtempSync(join(tmpdir(), 'myelin-ech-'))
  const authority = new Authority()
  const { key, cert } = authority.issue(`DNS:${host}`)
  authority.dispose()
  const [program, pem] = [join(folder, 'server'), join(folder, 'site.pem')]
  writeFileSync(pem, key + cert)
  const source = join(import.meta.dirname, 'ech-server/main.go')
  const built = await runTool('go', ['build', '-o', program, source], {
    timeoutMs: patientMs(300_000),
  })
  assert.equal(built.code, 0, built.stderr)
  const secrets = [pair.exportSecret(), configOf(pair)].map((one) =>
    Buffer.from(one).toString('hex'),
  )
  for (const words of [[], ['retry']]) {
    const server = spawn(program, [...secrets, pem, ...words], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    servers.push(server)
    const [line] = (await once(server.stdout as NodeJS.ReadableStream, 'data')) as [Buffer]
    ports.push(Number(`${line}`))
  }
})

after(async () => {
  for (const server of servers) {
    const ended = once(server, 'exit')
    server.kill()
    await ended
  }
  if (folder !== '') rmSync(folder, { recursive: true })
})

/** Returns what the server says, and the name that it had to show a certificate for. */
async function visit(port: number, keys: X25519KeyPair, template = chromiumTemplates.at(-1)) {
  let shown = ''
  const ech = new ByteWriter(256).bytes16(configOf(keys)).finish()
  const tcp = connect(port, '127.0.0.1')
  const sent: Uint8Array[] = []
  const write = tcp.write.bind(tcp)
  tcp.write = ((chunk: Uint8Array) => {
    sent.push(chunk)
    return write(chunk)
  }) as typeof tcp.write
  const socket = new BrowserSocket(tcp, {
    template: template as NonNullable<typeof template>,
    host,
    ech,
    random: systemRandom,
    nowMs: () => Date.now(),
    verifyServer: (site) => {
      shown = site.host
      return undefined
    },
    onTicket: () => {},
  })
  const chunks: Buffer[] = []
  const fault = await new Promise<Error | undefined>((resolve) => {
    socket.on('data', (chunk: Buffer) => chunks.push(chunk))
    socket.on('error', resolve).on('end', () => resolve(undefined))
  })
  socket.destroy()
  const outside = Buffer.concat(sent).toString('latin1')
  return { said: `${Buffer.concat(chunks)}`, shown, fault, outside }
}

test('a site reads its name, which others do not see', {
  skip,
  timeout: patientMs(300_000),
}, async () => {
  verifies('R226')
  for (const port of ports)
    for (const template of chromiumTemplates) {
      const { said, shown, fault, outside } = await visit(port, pair, template)
      assert.equal(fault, undefined)
      assert.equal(said, `true ${host}`)
      assert.equal(shown, host)
      assert.ok(outside.includes(publicName) && !outside.includes(host))
    }
})

test('a site with other keys learns nothing, and the visit ends', { skip }, async () => {
  verifies('R226')
  for (const port of ports) {
    const { said, shown, fault } = await visit(port, X25519KeyPair.generate(systemRandom))
    assert.match(fault?.message ?? '', /ech_required/)
    assert.deepEqual([said, shown], ['', publicName])
  }
})

test('an agent encrypts the name of a site whose configuration it has', { skip }, async () => {
  const dial = (config: Uint8Array) => {
    const ech = [
      `localhost=${Buffer.from(new ByteWriter(256).bytes16(config).finish()).toString('base64')}`,
    ]
    return openHtx({ ech }).dial(`/dns4/localhost/tcp/${ports[0]}/htx/${code}`)
  }
  // The handshake succeeds, and then there is no agent.
  await assert.rejects(dial(configOf(pair)), { code: 'TRANSPORT_REFUSED' })
  const isOutdated = ({ cause }: Error) => /ech_required/.test(`${cause}`)
  await assert.rejects(dial(configOf(X25519KeyPair.generate(systemRandom))), isOutdated)
  await assert.rejects(dial(new Uint8Array(3)), { code: 'TRANSPORT_OPTION' })
})
