// Tor itself as the judge of our addresses: it gets a key that we have made, and says its address. It runs
// without a network.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { Ed25519KeyPair, sha512 } from '@myelin/crypto'
import { encodeDarkName } from '@myelin/dark/names'
import { patientMs, skipWithoutTool } from '@myelin/testkit'

const patienceMs = patientMs(20_000)
const onionForm = { label: '.onion checksum', version: 3, ending: '.onion' }

test('Tor derives the same address from a key', {
  skip: skipWithoutTool('tor'),
  timeout: 2 * patienceMs,
}, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-tor-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const key = Ed25519KeyPair.generate(systemRandom)
  const service = join(folder, 'service')
  mkdirSync(service, { mode: 0o700 })
  const header = Buffer.alloc(32)
  header.write('== ed25519v1-secret: type0 ==')
  const secret = new Uint8Array(sha512(key.exportSeed()))
  secret[0] = (secret[0] as number) & 248
  secret[31] = ((secret[31] as number) & 63) | 64
  writeFileSync(join(service, 'hs_ed25519_secret_key'), Buffer.concat([header, secret]), {
    mode: 0o600,
  })
  const settings = [
    `DataDirectory ${join(folder, 'data')}`,
    'DisableNetwork 1',
    'SocksPort 0',
    `HiddenServiceDir ${service}`,
    'HiddenServicePort 80 127.0.0.1:9',
  ]
  const file = join(folder, 'torrc')
  writeFileSync(file, settings.join('\n'))
  const tor = spawn('tor', ['-f', file, '--defaults-torrc', '/dev/null'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  t.after(() => tor.kill('SIGKILL'))
  for await (const line of tor.stdout) if (String(line).includes('Bootstrapped 0%')) break
  const address = readFileSync(join(service, 'hostname'), 'utf8').trim()
  assert.equal(encodeDarkName({ publicKey: key.publicKey }, onionForm), address)
})
