// Signing keys in sealed files: the provider's contract, and what a file gives away or refuses.

import assert from 'node:assert/strict'
import { mkdtemp, readdir, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { fileStore, memoryStore, systemRandom } from '@myelin/base/system'
import { fileKeys, keyAlgorithms } from '@myelin/identity'
import { keyProviderCompliance } from '@myelin/testkit'

const random = systemRandom
const plainStore = memoryStore()
const folder = await mkdtemp(join(tmpdir(), 'myelin-keys-'))
after(() => rm(folder, { recursive: true, force: true }))

// OpenSSL, which checks the signatures, does not know hybrid keys. They have tests of their own.
keyProviderCompliance({
  test: (title, body) => test(title, { tags: title.includes('slh-dsa') ? ['slow'] : [] }, body),
  name: 'plain files',
  algorithms: keyAlgorithms.filter((algorithm) => !/rsa-[34]|-ed25519/.test(algorithm)),
  open: async () => fileKeys({ store: plainStore, passphrase: undefined, random }),
})

const passphrase = 'correct horse battery staple'

test('a sealed key opens with its passphrase alone, and its file tells no secret', {
  tags: ['slow'],
}, async () => {
  const store = fileStore(folder)
  await using keys = fileKeys({ store, passphrase, random })
  const made = await keys.generate('root', 'ecdsa-p256')
  await using again = fileKeys({ store, passphrase, random })
  const opened = await again.open('root')
  assert.deepEqual(opened?.publicKey, made.publicKey)
  for (const wrong of ['Correct horse battery staple', undefined]) {
    await using other = fileKeys({ store, passphrase: wrong, random })
    await assert.rejects(other.open('root'), { code: 'IDENTITY_PASSPHRASE' })
    assert.equal((await other.list()).length, 1, 'what is public needs no passphrase')
  }
  assert.deepEqual(await readdir(join(folder, 'keys')), ['root.key'])
  if (process.platform !== 'win32')
    assert.equal((await stat(join(folder, 'keys', 'root.key'))).mode & 0o777, 0o600)
  // RFC 5958: an unsealed PKCS #8 of a P-256 key begins so.
  const text = utf8Decode((await store.get('keys/root.key')) as Uint8Array) as string
  assert.doesNotMatch(text, /MIGHAgEAMBMGByqGSM49/)
  assert.match(utf8Decode(await unsealed()) as string, /MIGHAgEAMBMGByqGSM49/, 'the control')
})

async function unsealed(): Promise<Uint8Array> {
  const store = memoryStore()
  await using keys = fileKeys({ store, passphrase: undefined, random })
  await keys.generate('root', 'ecdsa-p256')
  return (await store.get('keys/root.key')) as Uint8Array
}

test('a file that was renamed, or says something else than its key, is refused', {
  tags: ['slow'],
}, async () => {
  const store = memoryStore()
  await using keys = fileKeys({ store, passphrase, random })
  await keys.generate('root', 'ed25519')
  await keys.generate('leaf', 'ed25519')
  const [root, leaf] = await Promise.all(['root', 'leaf'].map(read))
  const refusal = { code: /IDENTITY_(KEY_FILE|PASSPHRASE)/ }
  const changes = [
    leaf,
    { ...root, label: 'leaf' },
    { ...leaf, label: 'root' },
    { ...root, publicKey: leaf?.publicKey },
    { ...root, algorithm: 'ecdsa-p256' },
    { ...root, algorithm: 'none' },
    { ...root, secrets: leaf?.secrets },
    { ...root, secrets: 'AA' },
    { ...root, format: 'myelin-agent-key' },
    { ...root, argon2id: undefined },
  ]
  for (const change of changes) {
    await store.put('keys/root.key', utf8Encode(JSON.stringify(change)))
    await assert.rejects(
      async () => {
        await using fresh = fileKeys({ store, passphrase, random })
        await fresh.open('root')
      },
      (error: { code: string }) => refusal.code.test(error.code),
      JSON.stringify(change),
    )
  }
  await store.put('keys/root.key', utf8Encode(JSON.stringify(root)))
  assert.ok(await keys.open('root'), 'and as it was it opens')

  async function read(label: string): Promise<Record<string, unknown>> {
    const bytes = (await store.get(`keys/${label}.key`)) as Uint8Array
    return JSON.parse(utf8Decode(bytes) as string) as Record<string, unknown>
  }
})
