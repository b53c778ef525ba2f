import assert from 'node:assert/strict'
import { mkdtempDisposableSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { getCACertificates } from 'node:tls'
import { loadConfiguration } from '@myelin/node'
import { dialOptions } from '../../../../packages/config/src/dial-options.ts'
import { httpRules } from '../../../../packages/config/src/http-rules.ts'

function settingsOf(flags: Readonly<Record<string, string>>) {
  const loaded = loadConfiguration({ flags })
  assert.ok(loaded.ok)
  return loaded.value
}

test('HTTP requests get the proxy and the TLS settings, and own authorities add to the public ones', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-rules-'))
  const caFile = join(folder.path, 'ca.pem')
  writeFileSync(caFile, 'authority')
  const flags = {
    'proxy.url': 'http://proxy.test:3128',
    'tls.versionMin': '1.3',
    'tls.caFile': caFile,
  }
  const { proxy, versionMin, suites, authorities } = httpRules(settingsOf(flags))
  assert.deepEqual([proxy?.url, versionMin, suites], ['http://proxy.test:3128', '1.3', undefined])
  assert.deepEqual(authorities?.(), [...getCACertificates('default'), 'authority'])
  const suite = 'TLS_AES_256_GCM_SHA384'
  assert.deepEqual(httpRules(settingsOf({ 'tls.suites': suite })).suites, [suite])
})

test('sessions follow the password file, and keep the last password while it is missing', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-rules-'))
  const passwordFile = join(folder.path, 'password')
  writeFileSync(passwordFile, 'old\n')
  const { password } = dialOptions({ proxy: { passwordFile } }).proxy
  assert.ok(typeof password === 'function')
  writeFileSync(passwordFile, 'new\n')
  assert.equal(password(), 'new')
  rmSync(passwordFile)
  assert.equal(password(), 'new')
})
