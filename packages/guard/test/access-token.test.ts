import assert from 'node:assert/strict'
import { test } from 'node:test'
import { equalBytes } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import {
  type Access,
  type AccessTerms,
  issueAccessToken,
  lendAccessToken,
  openAccessToken,
  readAccessToken,
} from '@myelin/guard'
import { type AgentId, AgentKeys, hasCapabilities, MemoryKey } from '@myelin/identity'
import { verifies } from '@myelin/testkit'
import * as fc from 'fast-check'

const keys = Array.from({ length: 5 }, () => AgentKeys.generate(systemRandom))
const [issuer, alice, bob, carol, server] = keys as [
  AgentKeys,
  AgentKeys,
  AgentKeys,
  AgentKeys,
  AgentKeys,
]
const nowMs = 1_800_000_000_000
const hourMs = 3_600_000

const terms = (changes: Partial<AccessTerms> = {}): AccessTerms => ({
  holder: alice.agent,
  audience: server.agent,
  roles: ['worker', 'observer'],
  capabilities: 0x0f,
  resource: 'model',
  notBeforeMs: nowMs,
  expiresMs: nowMs + hourMs,
  ...changes,
})

function open(token: Uint8Array, changes: Partial<Parameters<typeof openAccessToken>[1]> = {}) {
  return openAccessToken(token, { holder: alice.agent, audience: server.agent, nowMs, ...changes })
}

test('a token lends its holder what its terms say, from its beginning to its end', async () => {
  verifies('R070')
  const token = await issueAccessToken(issuer, terms())
  const opened = open(token)
  assert.ok(opened.ok)
  assert.deepEqual(opened.value, { issuer: issuer.agent, via: [], ...terms() })
  assert.equal(open(token, { nowMs: nowMs + hourMs - 1 }).ok, true)
  const faults = {
    token_expired: open(token, { nowMs: nowMs + hourMs }),
    token_not_yet_valid: open(token, { nowMs: nowMs - 5_001 }),
    token_holder: open(token, { holder: bob.agent }),
    token_audience: open(token, { audience: bob.agent }),
  }
  for (const [fault, result] of Object.entries(faults))
    assert.deepEqual(result, { ok: false, fault })
  assert.equal(open(token, { nowMs: nowMs - 5_000 }).ok, true, 'the clocks may be 5 s apart')
})

test('a token that lives too long is none', async () => {
  verifies('R070')
  const token = await issueAccessToken(issuer, terms({ expiresMs: nowMs + 8 * 24 * hourMs }))
  assert.deepEqual(open(token), { ok: false, fault: 'token_lifetime' })
})

test('a holder lends on less, without asking anybody, and the next one less again', async () => {
  const first = await issueAccessToken(issuer, terms())
  const second = await lendAccessToken(
    first,
    alice,
    terms({ holder: bob.agent, roles: ['worker'], capabilities: 0xf1, resource: 'model/digits' }),
  )
  const third = await lendAccessToken(second, bob, {
    holder: carol.agent,
    notBeforeMs: 0,
    expiresMs: nowMs + 2 * hourMs,
  })
  const opened = open(third, { holder: carol.agent })
  assert.ok(opened.ok)
  const { roles, capabilities, resource, expiresMs, notBeforeMs } = opened.value
  assert.deepEqual(
    { roles, capabilities, resource, expiresMs, notBeforeMs },
    {
      roles: ['worker'],
      capabilities: 0x01,
      resource: 'model/digits',
      notBeforeMs: nowMs,
      expiresMs: nowMs + hourMs,
    },
  )
  assert.deepEqual(open(third), { ok: false, fault: 'token_holder' })
})

test('only the holder can lend a token on, and a stolen one is of no use', async () => {
  const token = await issueAccessToken(issuer, terms())
  await assert.rejects(lendAccessToken(token, bob, terms({ holder: bob.agent })), {
    code: 'GUARD_TOKEN',
  })
  // Bob takes the token apart and signs a block of his own behind it.
  const own = await issueAccessToken(bob, terms({ holder: bob.agent }))
  const forged = Uint8Array.of(...token, ...own.subarray(34))
  forged[33] = 2
  assert.deepEqual(open(forged, { holder: bob.agent }), { ok: false, fault: 'token_signature' })
})

test('no block can be taken out, and no byte changed', async () => {
  const first = await issueAccessToken(issuer, terms())
  const second = await lendAccessToken(first, alice, terms({ holder: bob.agent, capabilities: 1 }))
  const last = second.subarray(first.length)
  // Without its narrowing first block, as if the issuer had signed the second.
  const cut = Uint8Array.of(...first.subarray(0, 33), 1, ...last)
  assert.deepEqual(open(cut, { holder: bob.agent }), { ok: false, fault: 'token_signature' })
  for (let i = 0; i < second.length; i += 1) {
    const changed = second.slice()
    changed[i] = (changed[i] as number) ^ 1
    assert.equal(open(changed, { holder: bob.agent }).ok, false, `byte ${i}`)
  }
})

test('a key that lives elsewhere signs tokens too, and only an Ed25519 one', async () => {
  const key = MemoryKey.generate('ed25519')
  assert.equal(open(await issueAccessToken(key, terms())).ok, true)
  const other = MemoryKey.generate('ecdsa-p256')
  await assert.rejects(issueAccessToken(other, terms()), { code: 'GUARD_TOKEN' })
  await assert.rejects(issueAccessToken(issuer, terms({ expiresMs: 0 })), { code: 'GUARD_TOKEN' })
})

test('a token is lent on seven times and no more', async () => {
  let token = await issueAccessToken(issuer, terms())
  for (let i = 0; i < 7; i += 1) token = await lendAccessToken(token, alice, terms())
  assert.equal(open(token).ok, true)
  await assert.rejects(lendAccessToken(token, alice, terms()), { code: 'GUARD_TOKEN' })
})

test('whatever is lent on is never more than was lent', async () => {
  const agents = [alice, bob, carol]
  const path = fc.array(fc.constantFrom('model', 'digits', 'a'), { maxLength: 3 })
  const block = fc.record({
    next: fc.nat(2),
    audience: fc.option(fc.constantFrom(server.agent, bob.agent), { nil: undefined }),
    roles: fc.option(fc.subarray(['worker', 'observer', 'member']), { nil: undefined }),
    capabilities: fc.option(fc.integer({ min: 0, max: 0xffff_ffff }), { nil: undefined }),
    resource: path.map((parts) => (parts.length === 0 ? undefined : parts.join('/'))),
    notBeforeMs: fc.integer({ min: 0, max: 50 }),
    expiresMs: fc.integer({ min: 51, max: 100 }),
  })
  await fc.assert(
    fc.property(fc.array(block, { minLength: 2, maxLength: 5 }), async (blocks) => {
      let signer = issuer
      let token: Uint8Array | undefined
      let before: Access | undefined
      for (const { next, ...rest } of blocks) {
        const holder = agents[next] as AgentKeys
        const given = { holder: holder.agent, ...rest }
        token =
          token === undefined
            ? await issueAccessToken(signer, given)
            : await lendAccessToken(token, signer, given)
        signer = holder
        const read = readAccessToken(token)
        // Blocks that contradict each other give nothing at all.
        if (!read.ok) return
        if (before !== undefined) assertWithin(read.value, before)
        before = read.value
      }
    }),
    { numRuns: 200 },
  )
})

function assertWithin(narrow: Access, wide: Access): void {
  assert.ok(narrow.roles.every((role) => wide.roles.includes(role)))
  assert.ok(hasCapabilities(wide.capabilities, narrow.capabilities))
  assert.ok(`${narrow.resource}/`.startsWith(wide.resource === '' ? '' : `${wide.resource}/`))
  assert.ok(narrow.notBeforeMs >= wide.notBeforeMs && narrow.expiresMs <= wide.expiresMs)
  assert.ok(wide.audience === undefined || narrow.audience === wide.audience)
  assert.equal(narrow.issuer, wide.issuer satisfies AgentId)
}

test('a token is the bytes that were signed', async () => {
  const token = await issueAccessToken(issuer, terms())
  assert.ok(equalBytes(token, await issueAccessToken(issuer, terms())))
})
