import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  decodeEnrolmentToken,
  type EnrolmentFault,
  type EnrolmentGrant,
  useGrants,
} from '@myelin/authority'
import { utf8Encode } from '@myelin/base'
import { agentRequest, testAuthority } from '@myelin/fixtures/certificates/test-authority'
import { type KeyAlgorithm, MemoryKey } from '@myelin/identity'
import {
  capabilitiesOf,
  der,
  encodeCapabilities,
  encodeCertificateRequest,
  encodeName,
  extension,
  type GeneralName,
  myelinOids,
} from '@myelin/identity/x509'
import { VirtualClock, verifies } from '@myelin/testkit'

const url = 'https://ca.example.org:8443'
const { profile, subject, altNames, capabilities } = agentRequest()
const grant: EnrolmentGrant = { profile, subject, altNames, capabilities }

/** A URI that no certificate here could have; our own encoder would refuse it. */
const blank = der.implicit(6, utf8Encode('urn:with a blank'))

interface Wishes {
  readonly names?: readonly GeneralName[]
  readonly capabilities?: number
  readonly algorithm?: KeyAlgorithm
}

function requestWith({ names = [], capabilities: mask, algorithm = 'ed25519' }: Wishes = {}) {
  const extensions = [
    ...(names.length > 0 ? [extension.subjectAltNames(names)] : []),
    ...(mask === undefined
      ? []
      : [extension.of(myelinOids().capabilities, encodeCapabilities(mask))]),
  ]
  const key = MemoryKey.generate(algorithm)
  return encodeCertificateRequest({ subject: encodeName({}), extensions }, key)
}

async function secretOf(authority: Awaited<ReturnType<typeof testAuthority>>) {
  const made = await authority.tokens.create({ grant, url })
  assert(made.ok)
  const token = decodeEnrolmentToken(made.value.text)
  assert(token.ok)
  return token.value.secret
}

test('a token gives its names and capabilities, or fewer, and never more', async () => {
  verifies('R180')
  using authority = await testAuthority()
  const refused: [Wishes, EnrolmentFault][] = [
    [{ names: [{ kind: 'dns', value: 'bank.example.org' }] }, 'token_exceeded'],
    [{ names: [{ kind: 'other', value: blank }] }, 'token_exceeded'],
    [{ capabilities: 0x0f }, 'token_exceeded'],
  ]
  for (const [wishes, fault] of refused) {
    const issued = await authority.tokens.redeem(
      await secretOf(authority),
      await requestWith(wishes),
    )
    assert.deepEqual(issued, { ok: false, fault })
  }
  const modest = await requestWith({ names: altNames.slice(0, 1), capabilities: 0x01 })
  const issued = await authority.tokens.redeem(await secretOf(authority), modest)
  assert(issued.ok)
  assert.deepEqual(capabilitiesOf(issued.value.certificate), { ok: true, value: 0x01 })
  assert.deepEqual(issued.value.certificate.subjectAltNames, altNames)
})

test('a token ends with its time, and an unknown one is none', async () => {
  const clock = new VirtualClock()
  using authority = await testAuthority({ clock })
  const secret = await secretOf(authority)
  const request = await requestWith()
  const unknown = await authority.tokens.redeem(new Uint8Array(32), request)
  assert.deepEqual(unknown, { ok: false, fault: 'token_unknown' })
  const malformed = await authority.tokens.redeem(secret, request.subarray(1))
  assert.deepEqual(malformed, { ok: false, fault: 'request_malformed' })
  await clock.advance(3_600_000)
  const expired = await authority.tokens.redeem(secret, request)
  assert.deepEqual(expired, { ok: false, fault: 'token_expired' })
})

test('what an issuer would refuse gets no token', async () => {
  using authority = await testAuthority()
  const refused = await authority.tokens.create({ grant: { ...grant, capabilities: 0x08 }, url })
  assert.deepEqual(refused, { ok: false, fault: 'capabilities_above_issuer' })
  const unknown = await authority.tokens.create({ grant: { ...grant, issuer: 'asia' }, url })
  assert.deepEqual(unknown, { ok: false, fault: 'issuer_unknown' })
})

test('the text of a token has one form, and says where it is broken', async () => {
  using authority = await testAuthority()
  const made = await authority.tokens.create({ grant, url })
  assert(made.ok)
  const { text } = made.value
  const faultOf = (changed: string) => {
    const decoded = decodeEnrolmentToken(changed)
    return decoded.ok ? 'none' : decoded.fault
  }
  assert.equal(faultOf(text), 'none')
  assert.equal(faultOf(text.replace('myelin-ca-', 'myelin-join-')), 'token_text')
  const bytes = Buffer.from(text.slice('myelin-ca-'.length), 'base64url')
  const cut = `myelin-ca-${bytes.subarray(0, -1).toString('base64url')}`
  assert.equal(faultOf(cut), 'token_checksum')
  assert.equal(faultOf(`${text}\n`), 'none')
  const middle = text.length >> 1
  const other = text[middle] === 'A' ? 'B' : 'A'
  assert.equal(faultOf(text.slice(0, middle) + other + text.slice(middle + 1)), 'token_checksum')
})

test('a request that gets no certificate does not use up the token', async () => {
  let meanwhile = async (): Promise<void> => {}
  using authority = await testAuthority({
    readGrants: () => meanwhile().then(() => ({ cluster: 'first', owner: '', grants: [] })),
  })
  await useGrants(authority, { name: 'lab' })
  const secret = await secretOf(authority)
  const withNewKey = async () => {
    const issued = await authority.tokens.redeem(secret, await requestWith())
    return issued.ok || issued.fault
  }
  meanwhile = () => Promise.reject(new Error('the member does not run'))
  assert.equal(await withNewKey(), 'grants_unreadable')
  meanwhile = () => authority.distrust('europe-1')
  assert.equal(await withNewKey(), 'issuer_unknown')
  meanwhile = async () => {}
  assert.equal(await withNewKey(), true)
  assert.equal(await withNewKey(), 'token_used')
})

test('requests that use one token at once get one certificate', async () => {
  using authority = await testAuthority()
  const secret = await secretOf(authority)
  const requests = [await requestWith(), await requestWith()]
  const answers = await Promise.all(
    [...requests, ...requests].map((request) => authority.tokens.redeem(secret, request)),
  )
  const said = answers.map((one) => (one.ok ? one.value.certificate.serialNumber : one.fault))
  const [held, ...more] = authority.validCertificatesOf('lab-7')
  assert.equal(more.length, 0)
  assert.deepEqual(said.slice(0, 2), said.slice(2))
  assert.deepEqual(new Set(said.slice(0, 2)), new Set([held?.serialNumber, 'token_used']))
})
