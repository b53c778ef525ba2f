// Agents whose identity key stays on a PKCS#11 token, in a transit engine, or in a file that only a TPM opens.

import assert from 'node:assert/strict'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { fileStore, systemRandom } from '@myelin/base/system'
import { X25519KeyPair } from '@myelin/crypto'
import { modulePath, pin, softHsm, softhsmMissing } from '@myelin/fixtures/keys/softhsm'
import { softwareTpm, tpmMissing } from '@myelin/fixtures/keys/software-tpm'
import { transitServer } from '@myelin/fixtures/keys/transit-server'
import {
  AgentKeys,
  MailKeys,
  openHomeKey,
  publicKeyOf,
  sealStaticKey,
  unsealStaticKey,
} from '@myelin/identity'
import { createAgent } from '@myelin/node'
import { verifies } from '@myelin/testkit'

const random = systemRandom
const skip = softhsmMissing
if (skip === false) softHsm().addToken('agents')
process.env.MYELIN_PIN = pin
const keys = { provider: 'pkcs11', modulePath, tokenLabel: 'agents', label: 'alice' } as const
const folder = await mkdtemp(join(tmpdir(), 'myelin-provided-'))
after(() => rm(folder, { recursive: true, force: true }))

test('an agent lives with its identity key on a token, and is the same one tomorrow', {
  skip,
}, async () => {
  verifies('R188')
  const home = join(folder, 'alice')
  await using bob = await createAgent({ name: 'bob' })
  const open = () => createAgent({ name: 'alice', home, keys, listen: ['/ip4/127.0.0.1/tcp/0'] })
  let id: string
  {
    await using alice = await open()
    id = alice.id
    const own = alice.addresses.map((address) => address.replace(/\/p2p\/.*/, ''))
    assert.deepEqual(alice.security.record().addresses, own, 'signed before anybody can ask')
    alice.handle('echo', ({ payload }) => payload)
    await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
    const { payload } = await bob.request(alice.id, 'echo', Uint8Array.of(1, 2, 3))
    assert.deepEqual(payload, Uint8Array.of(1, 2, 3))
  }
  const files = await readdir(home)
  assert.ok(files.includes('static.key') && !files.includes('agent.key'))
  const staticKeyFile = await readFile(join(home, 'static.key'), 'utf8')
  assert.ok(staticKeyFile.includes(id))
  assert.match(staticKeyFile, /"providerSalt": "[\w-]{43}"/, 'the token seals it')
  await using again = await open()
  assert.equal(again.id, id)
})

test('a home does not become that of another agent when its key is not found', {
  skip,
}, async () => {
  verifies('R188')
  const home = join(folder, 'carol')
  const carol = await createAgent({ home, keys: { ...keys, label: 'carol' } })
  await carol.close()
  await assert.rejects(createAgent({ home, keys: { ...keys, label: 'typo' } }), {
    code: 'NODE_HOME',
    message: new RegExp(`no key "typo".*${carol.id}`),
  })
  const other = await createAgent({ home: join(folder, 'dave'), keys: { ...keys, label: 'dave' } })
  await other.close()
  await assert.rejects(createAgent({ home, keys: { ...keys, label: 'dave' } }), {
    code: 'NODE_HOME',
    message: /belongs to/,
  })
})

test('an agent lives with its identity key in a transit engine', async () => {
  verifies('R110')
  await using server = await transitServer()
  process.env.VAULT_TOKEN = 'root-token'
  const place = { provider: 'vault', address: server.address } as const
  const open = () => createAgent({ home: join(folder, 'erin'), keys: place })
  const erin = await open()
  const { id } = erin
  await erin.close()
  await using again = await open()
  assert.equal(again.id, id)
  assert.ok(server.requests.some((line) => line.startsWith('POST /v1/transit/sign/agent ')))
})

/** An agent in a transit engine, with its home and the store of that. */
async function inTransit(name: string) {
  const server = await transitServer()
  process.env.VAULT_TOKEN = 'root-token'
  const home = join(folder, name)
  const open = () => createAgent({ home, keys: { provider: 'vault', address: server.address } })
  return { server, home, open, store: fileStore(home) }
}

test('a copy of the home is not the agent: without its provider nothing opens the static key', async () => {
  verifies('R110')
  const { server, home, open, store } = await inTransit('heidi')
  await using _server = server
  const heidi = await open()
  await heidi.groups.create('choir')
  await heidi.close()
  const groups = { store, path: 'groups.key', passphrase: undefined, random }
  await assert.rejects(openHomeKey(groups), { code: 'IDENTITY_PASSPHRASE' })
  const path = 'static.key'
  const file = { store, path, passphrase: undefined }
  // Nor does the key of a thief who has the format.
  const thief = AgentKeys.generate(systemRandom)
  await assert.rejects(unsealStaticKey(thief, file), { code: 'IDENTITY_PASSPHRASE' })
  server.tokens.clear()
  await assert.rejects(createAgent({ home, keys: { provider: 'vault', address: server.address } }))
})

test('a home whose static key lay open gets another one, and keeps its mail keys', async () => {
  const { server, open, store } = await inTransit('ivan')
  await using _server = server
  const first = await open()
  const { id } = first
  await first.close()
  // As earlier versions left it.
  const old = X25519KeyPair.generate(systemRandom)
  const identity = { agent: id, publicKey: publicKeyOf(id), staticKey: old }
  const file = { store, path: 'static.key', passphrase: undefined, random }
  await sealStaticKey({ agent: id, sign: async () => random.fill(new Uint8Array(64)) }, old, file)
  const { providerSalt: _, ...unsealed } = JSON.parse(
    String(Buffer.from((await store.get(file.path)) ?? [])),
  )
  await store.put(file.path, Buffer.from(JSON.stringify(unsealed)))
  await store.delete('mail.key')
  const mailKeys = await MailKeys.open(identity, { store, random }, Date.now())
  const { publicKey } = mailKeys.current
  await using again = await open()
  assert.equal(again.id, id)
  assert.notDeepEqual(again.security.record().staticKey, old.publicKey)
  assert.deepEqual(again.security.record().keys[0]?.publicKey, publicKey)
  await assert.rejects(unsealStaticKey(AgentKeys.generate(random), file), {
    code: 'IDENTITY_PASSPHRASE',
  })
})

test('a static key is replaced on request, wherever the identity key is', async () => {
  const { server, open, store } = await inTransit('judy')
  await using _server = server
  const inFile = join(folder, 'karl')
  const places = [
    { open, store },
    { open: () => createAgent({ home: inFile }), store: fileStore(inFile) },
  ]
  for (const place of places) {
    const keysOf = async () => {
      await using agent = await place.open()
      const { staticKey, keys: named } = agent.security.record()
      return { id: agent.id, staticKey, mailKey: named[0]?.publicKey }
    }
    const before = await keysOf()
    assert.deepEqual(await keysOf(), before)
    await place.store.put('replace-static-key', new Uint8Array(0))
    const after = await keysOf()
    assert.equal(after.id, before.id)
    assert.notDeepEqual(after.staticKey, before.staticKey)
    assert.deepEqual(after.mailKey, before.mailKey, 'mail that is on its way still opens')
    assert.deepEqual(await keysOf(), after, 'once')
  }
})

test('keys that a TPM has sealed open on its machine alone', { skip: tpmMissing }, async () => {
  verifies('R188')
  const [own, other] = [await softwareTpm(), await softwareTpm()]
  const home = join(folder, 'frank')
  const open = () => createAgent({ home, keys: { provider: 'tpm' } })
  process.env.TPM2TOOLS_TCTI = own.tcti
  const frank = await open()
  const { id } = frank
  await frank.close()
  const again = await open()
  assert.equal(again.id, id)
  await again.close()
  process.env.TPM2TOOLS_TCTI = other.tcti
  await assert.rejects(open(), { code: 'KEYSTORE_REFUSED', message: /another TPM/ })
  await assert.rejects(createAgent({ home }), { code: 'IDENTITY_PASSPHRASE' })
  process.env.TPM2TOOLS_TCTI = own.tcti
  // A home with keys that lie open is not taken for a sealed one.
  const plain = join(folder, 'grace')
  await (await createAgent({ home: plain })).close()
  const refusal = { code: 'NODE_HOME', message: /not encrypted with the secret .* of this TPM/ }
  await assert.rejects(createAgent({ home: plain, keys: { provider: 'tpm' } }), refusal)
})
