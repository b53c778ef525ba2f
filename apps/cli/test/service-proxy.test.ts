import assert from 'node:assert/strict'
import { existsSync, mkdtempDisposableSync, readFileSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { proxyEnvironment, writeProxyFile } from '../src/running/service-proxy.ts'

test('the login for a proxy goes into a private file, for as long as it is set', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'proxy-'))
  const file = join(folder.path, 'myelin', 'proxy.env')
  const { open, secret } = proxyEnvironment({ https_proxy: 'a:"$@b', NO_PROXY: 'c', OTHER: 'd' })
  assert.deepEqual(open, { NO_PROXY: 'c' })
  await writeProxyFile(file, secret)
  assert.equal(readFileSync(file, 'utf8'), 'https_proxy="a:\\"\\$@b"\n')
  if (process.platform !== 'win32') assert.equal(statSync(file).mode & 0o777, 0o600)
  await writeProxyFile(file, {})
  assert.equal(existsSync(file), false)
})
