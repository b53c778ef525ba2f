// Certificates whose server has to show an OCSP answer beside them (RFC 7633).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  authority,
  extension,
  type Holder,
  make,
  now,
} from '@myelin/fixtures/certificates/certificate-maker'
import { der } from '../src/der/der-writer.ts'
import { extensionOids } from '../src/der/oids.ts'
import {
  encodeOcspCertificateId,
  encodeOcspResponse,
  type OcspStatus,
} from '../src/x509/issuing/ocsp-response-encoder.ts'
import { CertificateVerifier, type VerifyOptions } from '../src/x509/path/certificate-verifier.ts'
import type { RevocationMode } from '../src/x509/revocation/revocation-check.ts'

/** As Python's cryptography writes TLSFeature([status_request]): 30 03 02 01 05. */
const mustStaple = extension(extensionOids.tlsFeature, der.sequence(der.integer(5)))
const root = await make({ commonName: 'root', extensions: authority() })

function answer({ certificate }: Holder, status: OcspStatus, nextUpdateMs = now + 60_000) {
  const issuer = { subject: root.name, publicKey: root.key.publicKey }
  const id = encodeOcspCertificateId(issuer, certificate.serialNumber)
  const times = { thisUpdateMs: now - 60_000, nextUpdateMs }
  return encodeOcspResponse({ answers: [{ certificate: id, status }], ...times }, root.key)
}

function judge(leaf: Holder, options: VerifyOptions, revocation: RevocationMode = 'soft') {
  const verifier = new CertificateVerifier({
    clock: { wallMs: () => now },
    anchors: [root.certificate.encoded],
    policy: { profile: 'plain' },
    revocation,
  })
  const result = verifier.verify([leaf.certificate.encoded], { purpose: 'server', ...options })
  return result.ok ? 'verified' : result.fault
}

test('a server that must staple is refused without a good answer that is current', async () => {
  const leaf = await make({ commonName: 'leaf', issuer: root, extensions: [mustStaple] })
  assert.equal(judge(leaf, {}), 'staple_missing')
  assert.equal(judge(leaf, { ocsp: [await answer(leaf, { kind: 'good' })] }), 'verified')
  const old = await answer(leaf, { kind: 'good' }, now - 2000)
  assert.equal(judge(leaf, { ocsp: [old] }), 'staple_missing')
  assert.equal(judge(leaf, { ocsp: [await answer(leaf, { kind: 'unknown' })] }), 'staple_missing')
  const revoked = { kind: 'revoked', revokedMs: now, reason: 'superseded' } as const
  assert.equal(judge(leaf, { ocsp: [await answer(leaf, revoked)] }), 'certificate_revoked')
})

test('only servers staple, and only where revocation is looked at', async () => {
  const leaf = await make({ commonName: 'leaf', issuer: root, extensions: [mustStaple] })
  assert.equal(judge(leaf, { purpose: 'client' }), 'verified')
  assert.equal(judge(leaf, {}, 'off'), 'verified')
  const usual = await make({ commonName: 'usual', issuer: root })
  assert.equal(judge(usual, {}), 'verified')
})
