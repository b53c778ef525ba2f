// The tests that run in a process with the FIPS provider; fips.e2e.test.ts starts it. Its argument
// is the join token of an ordinary agent.

import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { builtInFeatures } from '@myelin/agent/features'
import { type Random, silentLogger } from '@myelin/base'
import * as crypto from '@myelin/crypto'
import { blake3 } from '@myelin/crypto/blake3'
import { isOfPrimeOrder } from '@myelin/crypto/blinding'
import { TurboShake128, turboShake128 } from '@myelin/crypto/turbo-shake'
import { proveVrf } from '@myelin/crypto/vrf'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const root = mkdtempSync(join(tmpdir(), 'myelin-fips-'))
after(() => rmSync(root, { recursive: true, force: true }))
const tcp = '/ip4/127.0.0.1/tcp/0'

async function fipsAgent(options: CreateAgentOptions = {}): Promise<NodeAgent> {
  const agent = await createAgent({ crypto: { isFips: true }, listen: [tcp], ...options })
  agent.handle('json', ({ payload }) => payload)
  return agent
}

async function echoes(from: NodeAgent, to: NodeAgent, text = 'hello'): Promise<void> {
  assert.equal((await from.request(to.id, 'json', text)).payload, text)
}

test('two agents join, talk, replace their keys and resume', async () => {
  const session = { rekeyMessages: 2, earlyData: true }
  await using alice = await fipsAgent({ session })
  await using bob = await fipsAgent({ session })
  await alice.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  for (let i = 0; i < 9; i += 1) await echoes(alice, bob, `${i}`.repeat(i * 20_000))
  const [first] = alice.peers()
  assert.match(first?.security ?? '', /^XKhfs aes-256-gcm .*P-256/)
  assert.ok((first?.stats.rekeysSent ?? 0) >= 2 && (first?.stats.rekeysReceived ?? 0) >= 2)
  for (const length of [5, 1530]) {
    await alice.disconnect(bob.id)
    await echoes(alice, bob, 'x'.repeat(length))
    assert.match(alice.peers()[0]?.security ?? '', /^resumed \(NNpsk0\) aes-256-gcm /)
  }
})

test('an ordinary agent is called, calls, and its invitation to a group is refused', async () => {
  const logged: string[] = []
  const log = (...entry: unknown[]) => void logged.push(JSON.stringify(entry))
  await using alice = await fipsAgent()
  await using bob = await fipsAgent({
    logger: { ...silentLogger, log },
    mailbox: { attemptsMax: 1 },
  })
  const plain = await alice.join(process.argv[2] as string)
  const { payload } = await alice.request(plain, 'json', await bob.invite())
  assert.equal(payload, 'hello')
  await eventually(() =>
    logged.some((entry) => /groups.* is not available in FIPS mode/.test(entry)),
  )
  assert.deepEqual(await bob.features.health(), [])
})

test('Unix sockets, shared memory and WebSocket carry sessions', async () => {
  const socket = (name: string) => encodeURIComponent(join(root, name))
  const shared = process.platform === 'linux' ? [`/shm/${socket('shm')}`] : []
  for (const address of [`/unix/${socket('ipc')}`, `${tcp}/ws`, ...shared]) {
    await using alice = await fipsAgent({ listen: [] })
    await using bob = await fipsAgent({ listen: [address] })
    await alice.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
    await echoes(alice, bob)
  }
})

test('mail, datagrams and jobs arrive', async () => {
  const listen = [tcp, '/ip4/127.0.0.1/udp/0']
  await using alice = await fipsAgent({ listen })
  await using bob = await createAgent({ crypto: { isFips: true }, listen })
  await alice.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  const sending = alice.mail.send(bob.id, 'json', 'two teas', { receipt: 'read' })
  const mail = await bob.mail.inbox({ types: ['json'] }).next()
  assert.equal(mail?.payload, 'two teas')
  await mail?.ack()
  await sending

  let isHeard = false
  bob.udp.handle('data', (channel) =>
    channel.handle(() => {
      isHeard = true
    }),
  )
  using channel = await alice.udp.open(bob.id, { type: 'data' })
  await eventually(() => {
    channel.send(Uint8Array.of(1))
    return isHeard
  })

  alice.jobs.work<string>('shout', ({ input }) => input.toUpperCase())
  assert.equal(await (await bob.jobs.submit('shout', 'hello')).result(), 'HELLO')
})

test('a mesh carries topics, a cluster and claims', async () => {
  const mesh = { isOn: true }
  await using alice = await fipsAgent({ mesh })
  await using bob = await fipsAgent({ mesh })
  await using carol = await fipsAgent({ mesh })
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  await carol.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  await carol.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  const members = [alice, bob, carol]
  const ids = members.map(({ id }) => id)
  const news = carol.topics.subscribe('news')
  await news.ready
  await alice.topics.publish('news', Uint8Array.of(1))
  assert.deepEqual((await news.next()).value?.payload, Uint8Array.of(1))
  await Promise.all(members.map(({ cluster }) => cluster.start(ids)))
  await using lock = await bob.cluster.lock('backup')
  assert.ok(lock.fence > 0)
  await Promise.all(members.map(({ claims }) => claims.start(ids)))
  await alice.claims.take('build')
  assert.equal(await bob.claims.take('build'), alice.id)
})

test('keys, a vault and the audit log are there after a restart', async () => {
  const home = join(root, 'home')
  const options = {
    home,
    passphrase: 'a long passphrase',
    audit: { mode: 'required' },
    keys: { hybridRecords: true },
  } as const
  await using bob = await fipsAgent()
  {
    await using alice = await fipsAgent(options)
    await alice.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
    const board = await alice.vault.open('board')
    await board.transaction((changes) => changes.set('task', 'test it'))
    await board.permit(bob.id, [{ may: ['read'] }])
    const copy = await bob.vault.join('board', { from: alice.id })
    await eventually(() => copy.lack === undefined && copy.get('task') === 'test it')
  }
  const file = JSON.parse(readFileSync(join(home, 'agent.key'), 'utf8'))
  assert.deepEqual([file.isFips, file.pbkdf2.iterations], [true, 600_000])
  await assert.rejects(fipsAgent({ ...options, passphrase: 'another' }), /passphrase .* is wrong/)
  await using alice = await fipsAgent(options)
  await echoes(alice, bob)
  assert.equal((await alice.vault.open('board')).get('task'), 'test it')
  assert.ok(await alice.security.auditLog?.checkpoint())
})

test('every other feature is refused by name', async () => {
  await using agent = await fipsAgent()
  const allowed = ['claims', 'cluster', 'datagrams', 'jobs', 'mesh', 'nat', 'vault']
  for (const feature of builtInFeatures.filter(({ name }) => !allowed.includes(name)))
    await assert.rejects(agent.features.open(feature), new RegExp(`"${feature.name}" .* FIPS mode`))
  await assert.rejects(agent.groups.create('shift'), /"groups" .* FIPS mode/)
  const overQuic = await agent.invite({ addresses: ['/ip4/127.0.0.1/udp/9/quic-v1'] })
  await using caller = await fipsAgent()
  await assert.rejects(caller.join(overQuic), /QUIC .* FIPS mode/)
  await assert.rejects(createAgent(), /FIPS mode, which has no X25519/)
  await assert.rejects(fipsAgent({ cipher: crypto.aes256Gcm }), /cipher of your own .* FIPS mode/)
  await using other = await fipsAgent()
  const trust = [{ agent: other.id, postQuantumKey: 'ab'.repeat(32) }]
  await assert.rejects(fipsAgent({ trust }), /post-quantum authentication .* FIPS mode/)
  await assert.rejects(fipsAgent({ random: {} as Random }), /random bytes come from the provider/)
})

test('an agent that is to accept visitors reports that it admits none', async () => {
  await using agent = await fipsAgent({ credentials: { accept: ['weight-sync'] } })
  const [line] = await agent.features.health()
  assert.equal(line?.state, 'fault')
  assert.match(line.says, /credentials\.accept .* FIPS mode/)
})

test('no algorithm computes beside the provider', () => {
  const key = new Uint8Array(32).fill(1)
  const nonce = key.subarray(20)
  const cost = { memoryKib: 64, passes: 1, parallelism: 1 }
  const uses: Record<string, () => unknown> = {
    BLAKE3: () => blake3(key),
    BLAKE2: () => crypto.blake2s(key),
    TurboSHAKE: () => new TurboShake128(1),
    Turbo: () => turboShake128(1, [key], 32),
    'chacha20-poly1305': () => crypto.chacha20Poly1305.seal(key, nonce, key, key),
    'xchacha20-poly1305': () => crypto.xchacha20Poly1305.open(key, key.subarray(8), key, key),
    'aes-256-gcm-siv': () => crypto.aes256GcmSiv.seal(key, nonce, key, key),
    ChaCha20: () => crypto.addChaCha20(key, nonce, key),
    X25519: () => crypto.X25519KeyPair.fromSecret(key),
    'X-Wing': () => crypto.XWingKeyPair.fromSeed(key),
    Argon2id: () => crypto.derivePassphraseKey(key, key, cost),
    ECVRF: () => proveVrf('edwards25519-sha512-tai', key, key),
    'the blinding': () => isOfPrimeOrder(key),
  }
  for (const [name, use] of Object.entries(uses))
    assert.throws(use, { code: 'CRYPTO_FIPS', message: new RegExp(`^${name}.* FIPS mode`) })
  assert.deepEqual([crypto.aeadEngine(), crypto.hasWasmAead()], ['node:crypto', false])
  const unusable = { fill: () => assert.fail('the provider has to generate keys') } as never
  const { Ed25519KeyPair, P256KeyPair, MlKem768KeyPair, MlDsa87KeyPair } = crypto
  for (const kind of [Ed25519KeyPair, P256KeyPair, MlKem768KeyPair, MlDsa87KeyPair])
    kind.generate(unusable)
})
