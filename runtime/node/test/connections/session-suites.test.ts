// Agents that choose the suite with BLAKE3, or bring a cipher of their own.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { aead } from '@myelin/crypto'
import { type CreateAgentOptions, createAgent } from '@myelin/node'
import { verifies } from '@myelin/testkit'

let pairs = 0

/** Returns the suites of a full handshake and of a resumed one. */
async function suitesBetween(caller: CreateAgentOptions, listener: CreateAgentOptions) {
  pairs += 1
  await using alice = await createAgent({ ...listener, listen: [`/memory/suites-${pairs}`] })
  await using bob = await createAgent(caller)
  alice.handle('json', ({ payload }) => payload)
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  const suites = []
  for (const text of ['full', 'resumed']) {
    assert.equal((await bob.request(alice.id, 'json', text)).payload, text)
    suites.push(bob.peers()[0]?.security.split(' ').at(-2))
    await bob.disconnect(alice.id)
  }
  return suites
}

test('agents that both list the suite with BLAKE3 use it, and still talk to others', async () => {
  verifies('R267')
  const both = { session: { ciphers: ['aes-256-gcm', 'aes-256-gcm+blake3'] } } as const
  assert.deepEqual(await suitesBetween(both, both), ['aes-256-gcm+blake3', 'aes-256-gcm+blake3'])
  assert.deepEqual(await suitesBetween(both, {}), ['aes-256-gcm', 'aes-256-gcm'])
})

test('agents use the cipher that their program gives them, also with long nonces', async () => {
  verifies('R011', 'R051')
  const own = { cipher: aead('xchacha20-poly1305') }
  assert.deepEqual(await suitesBetween(own, own), ['own', 'own'])
  const only = { ...own, session: { ciphers: ['own'] } } as const
  await assert.rejects(suitesBetween(only, {}), /no cipher suite in common/)
  await assert.rejects(createAgent({ session: only.session }), /was given no cipher/)
})

test('an offer with every suite and extension is not too long for a peer', async () => {
  const ciphers = ['chacha20-poly1305+aes-256-gcm', 'aes-256-gcm', 'chacha20-poly1305'] as const
  const all = {
    cipher: aead('xchacha20-poly1305'),
    session: { ciphers: [...ciphers, 'aes-256-gcm+blake3'], earlyData: true, roaming: true },
  } as const
  for (const suite of await suitesBetween(all, {})) assert.ok(ciphers.some((one) => one === suite))
})
