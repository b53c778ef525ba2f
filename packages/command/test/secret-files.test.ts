// Secrets that lie behind the start of a long file, or in a file of another encoding.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { mib } from '@myelin/base'
import { SecretFiles, secretAfterStart } from '../src/secret-files.ts'

const slow = { tags: ['slow'] }
const meshKey = `myelin-mesh-${'A'.repeat(50)}`
const logOf = (bytes: number) => 'started myelin-up\n'.repeat(bytes / 16).slice(0, bytes)

async function search(content: Buffer, signal = new AbortController().signal) {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-secrets-'))
  const path = join(folder.path, 'file')
  writeFileSync(path, content)
  return await secretAfterStart({ path, bytes: content.length }, signal)
}

test('a key in a long log is found, also where one piece of the search ends', slow, async () => {
  // The first piece of 4 MiB begins 224 KiB into the file.
  for (const at of [mib, 4 * mib + 224 * 1024 - 20])
    assert.equal(await search(Buffer.from(logOf(at) + meshKey + logOf(mib))), 'a mesh key')
  assert.equal(await search(Buffer.from(logOf(5 * mib))), undefined)
})

test('UTF-16 and tar archives are searched, and other binary files are not', slow, async () => {
  const text = logOf(mib) + meshKey
  assert.equal(await search(Buffer.from(`\ufeff${text}`, 'utf16le')), 'a mesh key')
  const binary = Buffer.from(`\x01${text}`)
  assert.equal(await search(binary), undefined)
  binary.write('ustar', 257)
  assert.equal(await search(binary), 'a mesh key')
})

test('a copy of a passphrase is found however it was saved', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-secrets-'))
  const path = join(folder.path, 'file')
  const passphrase = 'Grüße aus Köln'
  const isFound = (content: Buffer) => {
    writeFileSync(path, content)
    return new SecretFiles({ home: { passphrase } }).ofFile(path)() !== undefined
  }
  for (const encoding of ['utf8', 'utf16le'] as const)
    assert.ok(isFound(Buffer.from(`\ufeff${passphrase}\r\n`, encoding)), encoding)
  for (const encoding of ['utf8', 'latin1'] as const)
    assert.ok(isFound(Buffer.from(passphrase, encoding)), encoding)
  assert.ok(!isFound(Buffer.from('Grüße aus Bonn')))
})

test('a key is found that settings in any encoding name by a path with accents', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-secrets-'))
  const [key, settings] = [join(folder.path, 'Schlüssel'), join(folder.path, 'agent.env')]
  writeFileSync(key, 'a key without a format')
  for (const encoding of ['utf8', 'utf16le', 'latin1'] as const) {
    const mark = encoding === 'utf16le' ? '\ufeff' : ''
    writeFileSync(settings, `${mark}MYELIN_JOBS__KEY_FILE=Schlüssel\n`, encoding)
    const secrets = new SecretFiles()
    secrets.ofFile(settings)
    assert.equal(secrets.ofFile(key)()?.isOwnFile, true, encoding)
  }
})

test('a search ends with its signal', slow, async () => {
  await assert.rejects(search(Buffer.from(logOf(mib)), AbortSignal.abort()), { name: 'AbortError' })
})
