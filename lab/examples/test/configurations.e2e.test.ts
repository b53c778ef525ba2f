import assert from 'node:assert/strict'
import { createHash, X509Certificate } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { systemClock, systemRandom } from '@myelin/base/system'
import { selfSigned } from '@myelin/identity/x509'
import {
  type Configuration,
  createAgent,
  loadConfiguration,
  type PartialConfiguration,
  readConfigurationFile,
} from '@myelin/node'
import { verifies } from '@myelin/testkit'

const example = join(import.meta.dirname, '../../../examples/configurations')

verifies('R160')

// The files that the configurations name lie in the current folder.
const folder = mkdtempSync(join(tmpdir(), 'myelin-configurations-'))
const before = process.cwd()
process.chdir(folder)
after(() => {
  process.chdir(before)
  rmSync(folder, { recursive: true })
})
const parts = { clock: systemClock, random: systemRandom }
const [own, foreign] = await Promise.all([1, 2].map(() => selfSigned(['127.0.0.1'], parts)))
assert.ok(own !== undefined && foreign !== undefined)
writeFileSync('certificate.pem', own.cert)
writeFileSync('key.pem', own.key)
writeFileSync('authority.pem', own.cert)

const pinOf = (certificate: string) => {
  const info = new X509Certificate(certificate).publicKey.export({ type: 'spki', format: 'der' })
  return createHash('sha256').update(info).digest('base64')
}

/** The configuration of a file as it stands, but for ports and a folder that are free. */
async function read(name: string, code: PartialConfiguration = {}): Promise<Configuration> {
  const file = await readConfigurationFile(join(example, name))
  assert.ok(file.ok, name)
  const loaded = loadConfiguration({ files: [file.value], code })
  assert.ok(loaded.ok, name)
  const listen = loaded.value.listen.map((address) =>
    address
      .replace(/0\.0\.0\.0\/tcp\/\d+/, '127.0.0.1/tcp/0')
      .replace('%2Frun%2Fmyelin', encodeURIComponent(folder)),
  )
  return { ...loaded.value, listen }
}

/** Two agents of one configuration: how they talk over each of its addresses. */
async function talk(configuration: Configuration): Promise<string[]> {
  await using alice = await createAgent(configuration)
  alice.handle('echo', ({ payload }) => payload)
  const ways: string[] = []
  for (const address of alice.addresses) {
    await using bob = await createAgent({ ...configuration, listen: [] })
    await bob.join(await alice.invite({ addresses: [address] }))
    await bob.request(alice.id, 'echo', new Uint8Array(10_000))
    const [peer] = bob.peers()
    ways.push(`${peer?.transport} ${peer?.security}`)
  }
  return ways
}

/** What becomes of an agent with another configuration. */
async function knock(at: Configuration, tls: PartialConfiguration['tls']): Promise<unknown> {
  await using alice = await createAgent(at)
  await using stranger = await createAgent({ tls: { ...tls } })
  const addresses = alice.addresses.filter((address) => address.includes('/tls/'))
  const joining = stranger.join(await alice.invite({ addresses }))
  return await joining.then(
    () => 'in',
    ({ code }) => code,
  )
}

const certified = {
  certificateFile: 'certificate.pem',
  keyFile: 'key.pem',
  caFile: 'authority.pem',
}

test('edge: TLS with a certificate, which callers check', async () => {
  // Stands for an authority that the system knows.
  const configuration = await read('edge.toml', { tls: { caFile: 'authority.pem' } })
  assert.match((await talk(configuration)).join(), /^tls /)
  assert.equal(await knock(configuration, {}), 'TRANSPORT_UNTRUSTED')
})

test('internal: a Unix socket, and TLS for those with a certificate', async () => {
  const configuration = await read('internal.toml')
  assert.match((await talk(configuration)).join(), /^ipc .*,tls /)
  assert.equal(await knock(configuration, certified), 'in')
  assert.notEqual(await knock(configuration, { caFile: 'authority.pem' }), 'in')
})

test('throughput: TCP without compression', async () => {
  assert.match((await talk(await read('throughput.toml'))).join(), /^tcp .* none$/)
})

test('pinned: nobody whose key is not named, whoever vouches for it', async () => {
  const configuration = await read('pinned.toml', { tls: { pins: [pinOf(own.cert)] } })
  assert.match((await talk(configuration)).join(), /^tls .*aes-256-gcm/)
  writeFileSync('foreign.pem', foreign.cert)
  writeFileSync('foreign-key.pem', foreign.key)
  writeFileSync('authority.pem', own.cert + foreign.cert)
  const other = { ...certified, certificateFile: 'foreign.pem', keyFile: 'foreign-key.pem' }
  assert.notEqual(await knock(configuration, other), 'in')
  assert.equal(await knock(configuration, certified), 'in')
})
