// FIPS mode under the real provider of OpenSSL, which `npm run install:servers` installs.

import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { createAgent, loadConfiguration, type PartialConfiguration } from '@myelin/node'
import { runTool, toolsFolder, verifies } from '@myelin/testkit'

verifies('R105')

const file = join(toolsFolder(), 'fips', 'fips.cnf')
const skip = !existsSync(file) && 'the FIPS provider is not installed'
const root = mkdtempSync(join(tmpdir(), 'myelin-fips-'))
after(() => rmSync(root, { recursive: true, force: true }))

/** What `openssl fipsinstall -pedantic` switches on, as far as Myelin's algorithms go. */
const strict = `hmac-key-check hkdf-key-check hkdf-digest-check tls13-kdf-key-check tls1-prf-ems-check
  pbkdf2-lower-bound-check ecdh-cofactor-check no-short-mac signature-digest-check drbg-no-trunc-md`

const runNode = (...words: string[]) =>
  runTool(process.execPath, ['--conditions=@myelin/source', ...words], {
    cwd: import.meta.dirname,
    // Otherwise its tests would report to the runner of this file, in binary.
    environment: { NODE_TEST_CONTEXT: '' },
  })

test('agents work under a strict provider, also with an ordinary one', {
  skip,
  tags: ['slow'],
}, async () => {
  const checks = strict.split(/\s+/).map((name) => `${name} = 1\n`)
  const text = readFileSync(file, 'utf8').replace('[fips]\n', `[fips]\n${checks.join('')}`)
  writeFileSync(join(root, 'strict.cnf'), text)
  await using plain = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  plain.handle('json', async ({ payload }) => {
    const bob = await plain.join(String(payload))
    const answer = await plain.request(bob, 'json', 'hello')
    const group = await plain.groups.create('shift')
    await group.invite(bob)
    return answer.payload
  })
  const flags = ['--enable-fips', `--openssl-config=${join(root, 'strict.cnf')}`]
  const run = await runNode(...flags, 'under-provider.ts', await plain.invite())
  assert.equal(run.code, 0, `${run.stdout}${run.stderr}`)
})

test('without the provider the mode does not start, and says how to get it', async () => {
  const refusal = { code: 'CRYPTO_FIPS_PROVIDER', message: /openssl-provider-fips/ }
  await assert.rejects(createAgent({ crypto: { isFips: true } }), refusal)
})

test('setFips without a provider is no evidence, and no hash goes around it', async () => {
  const program = `
    import { setFips } from 'node:crypto'
    import * as crypto from '@myelin/crypto'
    import { testFipsProvider } from '@myelin/crypto/fips'
    setFips(true)
    const key = new Uint8Array(32).fill(1)
    const uses = [testFipsProvider, crypto.sha256, crypto.merkleLeafHash, crypto.P256KeyPair.fromSecret]
    for (const use of uses)
      try { use(key); console.log('answered') } catch ({ code }) { console.log(code) }`
  const { stdout } = await runNode('--input-type=module', '--eval', program)
  assert.match(stdout, /^CRYPTO_FIPS_PROVIDER\n(?:ERR_\w+\n){3}$/)
})

test('settings that ask for what the mode lacks are faults of the configuration', () => {
  const asked: readonly (readonly [PartialConfiguration, RegExp])[] = [
    [{ session: { ciphers: ['aes-256-gcm', 'chacha20-poly1305'] } }, /ChaCha20/],
    [{ session: { ciphers: ['aes-256-gcm+blake3'] } }, /BLAKE3/],
    [{ session: { encryptMemory: false } }, /without encryption/],
    [{ tls: { suites: ['TLS_CHACHA20_POLY1305_SHA256'] } }, /TLS with ChaCha20/],
    [{ listen: ['/ip4/127.0.0.1/udp/0/quic-v1'] }, /QUIC/],
    [{ keys: { provider: 'tpm' } }, /keys outside/],
    [{ relay: { isOn: true } }, /relays/],
    [{ libp2p: { isOn: true } }, /libp2p/],
    [{ dtn: { isOn: true } }, /"bundles"/],
    [{ onion: { isOn: true } }, /"onion"/],
    [{ mix: { isOn: true } }, /"mix"/],
  ]
  const crypto = { isFips: true }
  assert.ok(loadConfiguration({ code: { crypto } }).ok)
  for (const [code, name] of asked) {
    const loaded = loadConfiguration({ code: { ...code, crypto } })
    const problem = loaded.ok ? '' : loaded.faults.map(({ problem }) => problem).join()
    assert.match(problem, new RegExp(`${name.source}.*FIPS mode does not have`))
  }
})
