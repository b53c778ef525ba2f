// Who gets an anonymous credential from an authority, and under which key.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AuthorityServer, CertificateAuthority, enrol, keyFingerprint } from '@myelin/authority'
import { askCredential, decodeCredential, encodeCredential } from '@myelin/authority/anonymous'
import { hexEncode } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { CredentialScheme, dayOf } from '@myelin/bbs'
import { issuingAuthority, noonClock } from '@myelin/fixtures/certificates/issuing-authority'
import { memoryKeys } from '@myelin/fixtures/certificates/test-authority'
import { AgentKeys, type CapabilityName, MemoryKey } from '@myelin/identity'
import { verifies } from '@myelin/testkit'
import { postAsHolder } from '../src/client/enrol.ts'
import { askHttp } from '../src/http-client.ts'

verifies('R199')

const { signal } = new AbortController()

async function scene(issuesCredentials = true) {
  const clock = noonClock(systemClock)
  const served = await issuingAuthority({ clock }, issuesCredentials)
  const today = dayOf(clock.wallMs())
  const member = async (name: string, can: readonly CapabilityName[], isAgent = true) => {
    const key = MemoryKey.generate('ecdsa-p256')
    const agent = isAgent ? AgentKeys.generate(systemRandom) : undefined
    const held = {
      ...(await enrol({ token: await served.token(name, can), key, agent, clock })),
      key,
    }
    return { held, ask: (day = today) => askCredential(held, { day, clock, signal }) }
  }
  const keys = () => served.events.filter(({ kind }) => kind === 'credential-key')
  return { ...served, clock, today, member, keys }
}

test('members get their capabilities under one key a day, which is in the audit log once', async () => {
  await using at = await scene()
  await using scheme = new CredentialScheme()
  const ann = await at.member('ann', ['weight-sync', 'real-time'])
  const bob = await at.member('bob', [])
  const [hers, his] = await Promise.all([ann.ask(), bob.ask()])
  assert.deepEqual([hers.capabilities, his.capabilities], [0x48, 0])
  assert.deepEqual(hers.publicKey, his.publicKey)
  assert.ok(await scheme.isCredential(hers))
  assert.deepEqual(decodeCredential(encodeCredential(hers)), hers)
  await at.restart()
  assert.deepEqual(await ann.ask(), hers)
  const key = hexEncode(hers.publicKey)
  assert.deepEqual(at.keys(), [{ kind: 'credential-key', day: at.today, key }])

  for (const day of [at.today - 1, at.today + 1, at.today + 0.5, 1e300])
    await assert.rejects(ann.ask(day), /credential_day/)
  at.clock.skipHours(10.1)
  assert.notDeepEqual((await ann.ask(at.today + 1)).publicKey, hers.publicKey)
  assert.equal(at.keys().length, 2)
})

test('a certificate that is revoked, distrusted, expired or of no agent gets none', async () => {
  await using at = await scene()
  const [ann, bob] = [await at.member('ann', ['weight-sync']), await at.member('bob', [])]
  await ann.ask()
  await at.authority.revoke(ann.held.certificate.serialNumber)
  await assert.rejects(ann.ask(), /certificate_revoked/)
  await assert.rejects((await at.member('printer', [], false)).ask(), /credential_no_agent/)
  await bob.ask()
  await at.authority.distrust('europe-1')
  await assert.rejects(bob.ask(), /certificate_revoked/)
  const cem = await at.member('cem', [])
  at.clock.skipHours(11 * 24)
  await assert.rejects(cem.ask(at.today + 11), /certificate_expired/)
})

test('a request needs a certificate and a day, and an authority that issues', async () => {
  await using at = await scene()
  const { held } = await at.member('ann', [])
  const tls = { rejectUnauthorized: false }
  const body = JSON.stringify({ day: at.today })
  assert.equal((await askHttp(`${held.url}/credential`, { method: 'POST', body, tls })).status, 401)
  assert.equal(
    (await postAsHolder('/credential', held, { body: '[', clock: at.clock })).status,
    400,
  )
  await using plain = await scene(false)
  await assert.rejects((await plain.member('ann', [])).ask(), /myelin ca serve --credentials/)
  for (const odd of [null, 7, { network: 'x' }, { network: at.authority.network, day: -1 }])
    assert.equal(decodeCredential(odd), undefined)
})

test('a provider without Ed25519 is refused when the server starts', async () => {
  const keys = Object.create(memoryKeys(), { algorithms: { value: [] }, name: { value: 'tpm' } })
  using authority = await CertificateAuthority.open({ path: ':memory:', keys })
  const starting = AuthorityServer.start({ authority, issuesCredentials: true })
  await assert.rejects(starting, /provider tpm cannot make; leave out --credentials/)
})

test('no credential is asked of a server whose issuer is distrusted', async () => {
  await using at = await scene()
  const { held } = await at.member('ann', [])
  const issuer = at.authority.issuers.byLabel('europe-1')?.certificate ?? assert.fail()
  const request = { day: at.today, clock: at.clock, signal, distrusted: [keyFingerprint(issuer)] }
  await assert.rejects(askCredential(held, request), /no trusted issuer has signed it/)
})
