// A home that was created without a passphrase, and then starts with one.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Store } from '@myelin/base'
import { fileStore, memoryStore, systemRandom as random } from '@myelin/base/system'
import { openHomeKey } from '@myelin/identity'
import { createAgent, createAgentForOneCall, hasPassphrase, openHome } from '@myelin/node'
import { encryptHome, hasPlainKey } from '../../../../packages/home/src/home-encryption.ts'

const slow = { tags: ['slow'] }
const passphrase = 'eight long words that nobody else would guess'
const keyOf = (store: Store, passphrase?: string): Promise<Uint8Array> =>
  openHomeKey({ store, path: 'groups.key', passphrase, random })

/** The keys for mail are encrypted with the static key from the start. */
function textsIn(folder: string): string[] {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true })
  const files = entries.filter((entry) => entry.isFile() && entry.name !== 'mail.key')
  return files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1'))
}

test('a start with a passphrase leaves no readable key, and the same agent', slow, async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-encrypt-'))
  const [home, inner] = [folder.path, join(folder.path, 'dark', 'shop')]
  const first = await createAgent({ home, keys: { postQuantum: 'ml-dsa-65' } })
  await first.close()
  await (await openHome({ path: inner, random })).close()
  const keys = [await keyOf(fileStore(home)), await keyOf(fileStore(inner))]
  writeFileSync(join(home, 'agent.key.0123456789abcdef.tmp'), readFileSync(join(home, 'agent.key')))
  const secrets = textsIn(home).flatMap((text) => /"secrets": "([^"]+)"/.exec(text)?.[1] ?? [])
  assert.equal(secrets.length, 6)

  await (await createAgentForOneCall({ home, passphrase })).close()
  assert.equal(await hasPassphrase(home), false, 'a command may run beside the agent')
  await (await createAgent({ home, passphrase })).close()
  assert.ok(!textsIn(home).some((text) => secrets.some((secret) => text.includes(secret))))
  await assert.rejects(createAgent({ home }), { code: 'IDENTITY_PASSPHRASE' })
  await using again = await createAgent({ home, passphrase })
  assert.equal(again.id, first.id)
  const stores = [fileStore(home), fileStore(inner)]
  assert.deepEqual(await Promise.all(stores.map((store) => keyOf(store, passphrase))), keys)
})

test('the home of another agent in the same folder stays as it is', slow, async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-encrypt-'))
  const [home, other] = [folder.path, join(folder.path, 'other')]
  for (const path of [home, other]) await (await openHome({ path, random })).close()
  await (await createAgent({ home, passphrase })).close()
  assert.deepEqual([await hasPassphrase(home), await hasPassphrase(other)], [true, false])
})

test('after a crash in the middle, only the same passphrase finishes the work', slow, async () => {
  const store = memoryStore()
  await (await openHome({ store, random })).close()
  const key = await keyOf(store)
  let writes = 0
  const put: Store['put'] = (path, bytes) =>
    ++writes > 1 ? Promise.reject(new Error('crash')) : store.put(path, bytes)
  const parts = { store, folder: undefined, stores: [], passphrase, random }
  await assert.rejects(encryptHome({ ...parts, store: { ...store, put } }), /crash/)
  await assert.rejects(encryptHome({ ...parts, passphrase: 'a typo' }), {
    code: 'IDENTITY_PASSPHRASE',
  })
  assert.equal(await hasPlainKey(store), true)
  await encryptHome(parts)
  assert.equal(await hasPlainKey(store), false)
  assert.deepEqual(await keyOf(store, passphrase), key)
})
