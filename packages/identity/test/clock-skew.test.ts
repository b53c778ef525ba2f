import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  authority,
  day,
  type Holder,
  make,
  now,
} from '@myelin/fixtures/certificates/certificate-maker'
import { encodeOcspCertificateId, encodeRevocationList } from '../src/x509/index.ts'
import { encodeOcspResponse, type OcspStatus } from '../src/x509/issuing/ocsp-response-encoder.ts'
import { CertificateVerifier } from '../src/x509/path/certificate-verifier.ts'
import type { RevocationMode } from '../src/x509/revocation/revocation-check.ts'

interface Revoking {
  readonly number?: number
  readonly thisUpdateMs: number
  readonly revoked?: readonly Holder[]
}

function list(issuer: Holder, { number = 1, thisUpdateMs, revoked = [] }: Revoking) {
  const entries = revoked.map(({ certificate: { serialNumber } }) => ({
    serialNumber,
    revokedMs: now - day,
    reason: 'keyCompromise' as const,
  }))
  const times = { thisUpdateMs, nextUpdateMs: now + day }
  return encodeRevocationList(
    { issuer: issuer.name, issuerKeyId: undefined, number, ...times, revoked: entries },
    issuer.key,
  )
}

async function setting(revocation: RevocationMode) {
  const root = await make({ commonName: 'root', extensions: authority() })
  const leaf = await make({ commonName: 'leaf', issuer: root })
  const verifier = new CertificateVerifier({
    clock: { wallMs: () => now },
    anchors: [root.certificate.encoded],
    policy: { profile: 'plain' },
    revocation,
  })
  const judge = (...ocsp: Uint8Array[]) => {
    const result = verifier.verify([leaf.certificate.encoded], { purpose: 'any', ocsp })
    return result.ok ? 'verified' : result.fault
  }
  return { root, leaf, verifier, judge }
}

test('a list from a little ahead of a late clock refuses nobody but the revoked', async () => {
  const { root, leaf, verifier, judge } = await setting('hard')
  assert(verifier.updateCrl(await list(root, { thisUpdateMs: now + 3000 })).ok)
  assert.equal(judge(), 'verified')
  const next = { number: 2, thisUpdateMs: now + 4000, revoked: [leaf] }
  assert(verifier.updateCrl(await list(root, next)).ok)
  assert.equal(judge(), 'certificate_revoked')
})

test('a certificate stays revoked while newer lists come from the future, however far', async () => {
  const { root, leaf, verifier, judge } = await setting('soft')
  const revoked = [leaf]
  for (const [index, aheadMs] of [-day, 3000, day / 2].entries()) {
    const thisUpdateMs = now + aheadMs
    assert(verifier.updateCrl(await list(root, { number: index + 1, thisUpdateMs, revoked })).ok)
    assert.equal(judge(), 'certificate_revoked')
  }
})

test('a list from hours ahead clears nobody', async () => {
  const { root, verifier, judge } = await setting('hard')
  assert(verifier.updateCrl(await list(root, { thisUpdateMs: now + day / 2 })).ok)
  assert.equal(judge(), 'revocation_unknown')
})

test('an OCSP answer from ahead of a late clock condemns at once, and clears if it is near', async () => {
  const { root, leaf, judge } = await setting('hard')
  const answer = (status: OcspStatus, thisUpdateMs: number) => {
    const { serialNumber } = leaf.certificate
    const issuer = { subject: root.name, publicKey: root.key.publicKey }
    const certificate = encodeOcspCertificateId(issuer, serialNumber)
    const times = { thisUpdateMs, nextUpdateMs: now + day }
    return encodeOcspResponse({ answers: [{ certificate, status }], ...times }, root.key)
  }
  const revoked = { kind: 'revoked', revokedMs: now, reason: 'keyCompromise' } as const
  assert.equal(judge(await answer({ kind: 'good' }, now + 3000)), 'verified')
  assert.equal(judge(await answer({ kind: 'good' }, now + day / 2)), 'revocation_unknown')
  assert.equal(judge(await answer(revoked, now + 3000)), 'certificate_revoked')
  assert.equal(judge(await answer(revoked, now + day / 2)), 'certificate_revoked')
})
