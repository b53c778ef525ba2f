// Keys in a transit engine, over HTTP to a server of its documented API (transit-server.ts).

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { inspect } from 'node:util'
import { Authority, skipWithoutOpenssl } from '@myelin/fixtures/certificates/certificates'
import { transitServer } from '@myelin/fixtures/keys/transit-server'
import { vaultKeys } from '@myelin/keystore/vault'
import { eventually, keyProviderCompliance, VirtualClock, verifies } from '@myelin/testkit'

const skip = skipWithoutOpenssl
const server = await transitServer()
after(() => server[Symbol.asyncDispose]())
const { address } = server

keyProviderCompliance({
  test: (title, body) =>
    test(title, { skip }, async () => {
      verifies('R110')
      await body()
    }),
  name: 'transit engine',
  algorithms: ['ed25519', 'ecdsa-p256', 'ecdsa-p384', 'rsa-2048'],
  open: () => vaultKeys({ address, token: () => 'root-token' }),
})

test('a key that is rotated on the server stays what it was for who holds it', async () => {
  await using keys = await vaultKeys({ address, token: () => 'root-token' })
  const key = await keys.generate('rotated', 'ed25519')
  const message = new Uint8Array(10)
  const before = await key.sign(message)
  server.rotate('rotated')
  assert.deepEqual(await key.sign(message), before)
  const latest = await keys.open('rotated')
  assert.notDeepEqual(latest?.publicKey, key.publicKey)
  assert.ok(await keys.remove('rotated'))
  await assert.rejects(key.sign(message), { code: 'IDENTITY_KEY' })
})

test('a token is renewed at half its life, and asked for anew when it is taken no more', async () => {
  verifies('R110')
  await using own = await transitServer()
  own.tokens.set('first', 3600).set('second', 0)
  const given = ['first', 'second']
  const clock = new VirtualClock()
  const token = () => given.shift() ?? assert.fail('no more tokens were expected')
  await using keys = await vaultKeys({ address: own.address, token, clock })
  const renewals = () => own.requests.filter((line) => line.includes('renew-self')).length
  const key = await keys.generate('k', 'ed25519')
  await clock.advance(1_799_999)
  await key.sign(new Uint8Array(1))
  assert.equal(renewals(), 0)
  // Nobody signs anything for longer than the token would live.
  await clock.advance(1)
  await eventually(
    async () => {
      if (renewals() >= 3) return true
      await clock.advance(60_000)
      return false
    },
    { everyMs: 0 },
  )
  own.tokens.delete('first')
  await key.sign(new Uint8Array(1))
  assert.match(own.requests.at(-1) ?? '', /sign\/k second$/)
})

test('a server that is busy is asked again, a few times', async () => {
  verifies('R110')
  await using own = await transitServer()
  const clock = new VirtualClock()
  await using keys = await vaultKeys({ address: own.address, token: () => 'root-token', clock })
  const key = await keys.generate('k', 'ed25519')
  const sealed = { status: 503, body: { errors: ['Vault is sealed'] } }
  const before = own.requests.length
  own.failures.push(sealed, sealed, sealed)
  const signed = key.sign(new Uint8Array(1))
  await advanceUntil(clock, signed)
  assert.equal((await signed).length, 64)
  assert.equal(own.requests.length - before, 4)
  own.failures.push(sealed, sealed, sealed, sealed)
  const refused = key.sign(new Uint8Array(1))
  await advanceUntil(clock, refused)
  await assert.rejects(refused, { code: 'KEYSTORE_PLACE', message: /Vault is sealed\); unseal/ })
})

test('a server is reached by TLS under its own authority alone', {
  tags: ['slow'],
  skip,
}, async (t) => {
  verifies('R110')
  const [authority, another] = [new Authority(), new Authority()]
  t.after(() => {
    authority.dispose()
    another.dispose()
  })
  await using own = await transitServer(authority.issue('IP:127.0.0.1'))
  const options = { address: own.address, token: () => 'root-token' }
  await using keys = await vaultKeys({ ...options, ca: authority.cert })
  assert.deepEqual(await keys.list(), [])
  const refusal = { code: 'KEYSTORE_PLACE', message: /authority of its certificate/ }
  await assert.rejects(vaultKeys(options), refusal)
  await assert.rejects(vaultKeys({ ...options, ca: another.cert }), refusal)
})

test('what goes wrong is named, with the mend, and without the token', async () => {
  verifies('R110')
  const options = { address, token: () => 'wrong-token-7391' }
  await using keys = await vaultKeys(options)
  const failures = [
    [() => keys.open('x'), 'KEYSTORE_LOGIN', /permission denied.*policy allows/],
    [() => vaultKeys({ ...options, token: () => '' }), 'KEYSTORE_LOGIN', /empty/],
    [() => vaultKeys({ ...options, address: 'http://192.0.2.1' }), 'KEYSTORE_OPTION', /https/],
    [() => vaultKeys({ ...options, address: 'nonsense' }), 'KEYSTORE_OPTION', /https/],
    [() => vaultKeys({ ...options, mount: '../sys' }), 'KEYSTORE_OPTION', /transit/],
  ] as const
  for (const [attempt, code, message] of failures) {
    const error = await attempt().then(
      () => assert.fail(`${code} was expected`),
      (reason) => reason,
    )
    assert.equal(error.code, code)
    assert.match(error.message, message)
    assert.doesNotMatch(inspect(error, { depth: 9, showHidden: true }), /wrong-token/)
  }
})

/** Lets waits between attempts pass at once. */
async function advanceUntil(clock: VirtualClock, work: Promise<unknown>): Promise<void> {
  let isOver = false
  work.then(
    () => (isOver = true),
    () => (isOver = true),
  )
  await eventually(
    async () => {
      if (isOver) return true
      await clock.advance(100)
      return false
    },
    { everyMs: 0 },
  )
}
