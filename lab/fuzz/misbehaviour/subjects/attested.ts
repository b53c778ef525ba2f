// Enrolment and renewal that need evidence. The liars have tokens and certificates, and know the
// public keys of a trusted TPM, but have no such hardware. So none of them may get a certificate.

import assert from 'node:assert/strict'
import { createPublicKey, generateKeyPairSync, sign } from 'node:crypto'
import { decodeEnrolmentToken, type EnrolmentGrant } from '@myelin/authority'
import { base64Encode, base64urlEncode, utf8Encode } from '@myelin/base'
import { testAuthority } from '@myelin/fixtures/certificates/test-authority'
import { MemoryKey } from '@myelin/identity'
import { encodeCertificateRequest, encodeName, encodePem } from '@myelin/identity/x509'
import { preparePolicy } from '../../../../packages/authority/src/attested/attestation-policy.ts'
import { enrolmentRoutes } from '../../../../packages/authority/src/server/enrolment-routes.ts'
import type { RouteRequest } from '../../../../packages/authority/src/server/routes.ts'
import { jsonText } from '../extremes.ts'
import type { OpenSubject } from '../subject.ts'

const grant: EnrolmentGrant = { profile: 'agent', subject: { commonName: 'liar' } }
const hex = (text: string) => Buffer.from(text, 'hex')
const measurement = 'ab'.repeat(32)
const modulus = Buffer.alloc(256, 0xc5).toString('base64url')
const endorsementKey = createPublicKey({
  key: { kty: 'RSA', n: modulus, e: 'AQAB' },
  format: 'jwk',
}).export({ type: 'spki', format: 'der' })

export const openAttested: OpenSubject = async ({ random, twister, opened, find }) => {
  const authority = opened.use(await testAuthority())
  const routes = enrolmentRoutes(authority)
  const key = MemoryKey.generate('ecdsa-p256')
  const der = await encodeCertificateRequest({ subject: encodeName({}), extensions: [] }, key)
  const request = encodePem('CERTIFICATE REQUEST', der)
  const holderOf = async (kind: 'tpm' | 'sev-snp') => {
    const keys = kind === 'tpm' ? [endorsementKey] : []
    const attested = { kind, measurements: [measurement], keys }
    const made = await authority.tokens.create({ grant, url: 'https://ca.invalid', attested })
    const token = decodeEnrolmentToken(made.ok ? made.value.text : '')
    const { hash: policy } = await preparePolicy(attested)
    const issued = await authority.issue({
      ...grant,
      publicKey: MemoryKey.generate('ecdsa-p256').publicKey,
      attestation: { kind, measurement, policy, weaknesses: [] },
    })
    assert.ok(token.ok && issued.ok)
    return {
      kind,
      token: base64urlEncode(token.value.secret),
      raw: issued.value.certificate.encoded,
    }
  }
  const tpm = await holderOf('tpm')
  const holders = [tpm, await holderOf('sev-snp')]
  const post = async (path: string, { token, raw }: typeof tpm, attestation?: unknown) => {
    const socket = { authorized: true, getPeerX509Certificate: () => ({ raw }) }
    const body = utf8Encode(jsonText({ token, request, attestation }))
    const asked = { method: 'POST', path, body, message: { socket } } as unknown as RouteRequest
    const answer = JSON.parse(String((await routes(asked)).body))
    if (answer.chain !== undefined) find(`${path} has given a certificate for a lie`)
    if (answer.fault === 'evidence_unverifiable') find(`a verifier has thrown in ${path}`)
    return answer
  }
  const { attestationKey, quote } = softwareKey()
  const field = (bytes: Uint8Array, chance: number) =>
    base64urlEncode(random.chance(chance) ? twister.bytes(Uint8Array.from(bytes)) : bytes)
  const fields = (chance: number, own: Record<string, Uint8Array>) => {
    const entries = Object.entries(own).map(([name, bytes]) => [name, field(bytes, chance)])
    const all = { ...Object.fromEntries(entries), certificates: [field(tpm.raw, chance)] }
    return random.chance(chance) ? twister.value(all) : all
  }
  const lie = async (path: string) => {
    const holder = random.pick(holders)
    const isTpm = holder.kind === 'tpm'
    await post(path, holder, isTpm ? fields(0.2, { endorsementKey, attestationKey }) : undefined)
    const report = isTpm
      ? utf8Encode(jsonText(random.chance(0.5) ? twister.value(quote) : quote))
      : Buffer.alloc(0x4a0).fill(2, 0, 1).fill(1, 0x34, 0x35)
    await post(path, holder, fields(0.3, { report }))
  }
  return {
    generators: ['/enrol', '/renew'].map((path) => ({
      target: `route POST ${path}`,
      weight: 0.7,
      send: () => lie(path).catch((error) => find(`${path} has thrown: ${error}`)),
    })),
    check: async () => {
      const { challenge } = await post('/renew', tpm, fields(0, { endorsementKey, attestationKey }))
      assert.ok(challenge?.credential, 'the authority challenges no TPM')
      assert.equal(authority.validCertificatesOf('liar').length, holders.length)
    },
  }
}

/** A key outside any TPM that claims to be restricted, and a quote that it has forged. */
function softwareKey() {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const point = publicKey.export({ type: 'spki', format: 'der' }).toString('hex').slice(-128)
  const area = `00580023000b00050472000000100018000b000300100020${point.slice(0, 64)}0020${point.slice(64)}`
  const zeros = (bytes: number) => '00'.repeat(bytes)
  const digest = '66687aadf862bd776c8fc18b8e9f8e20089714856ee233b3902a591d0d5f2925'
  const attest = hex(`ff544347801800000020${zeros(57)}00000001000b030100000020${digest}`)
  const signature = base64Encode(sign('sha256', attest, privateKey))
  const quote = { format: 'myelin-tpm-quote', version: 1, attest: base64Encode(attest), signature }
  return { attestationKey: hex(area), quote: { ...quote, pcrs: { 0: zeros(32) } } }
}
