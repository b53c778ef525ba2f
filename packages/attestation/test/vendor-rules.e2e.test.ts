// Certificates of the shapes that vendors issue, made by openssl below a test root.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { type EvidencePolicy, verifyEvidence } from '@myelin/attestation'
import { systemRandom as random } from '@myelin/base/system'
import { amdChip } from '@myelin/fixtures/keys/stand-ins'
import { skipWithoutTool } from '@myelin/testkit'
import { challengeTpm } from '../src/tpm-credential.ts'

const withOpenssl = { skip: skipWithoutTool('openssl') }
const cwd = mkdtempSync(join(tmpdir(), 'myelin-vendor-'))
after(() => rmSync(cwd, { recursive: true }))
const isIssuer = 'basicConstraints=critical,CA:TRUE'

/** It is valid for a day. */
function issue(subject: string, issuer?: string, extensions = isIssuer): X509Certificate {
  writeFileSync(join(cwd, 'profile'), `[own]\n${extensions}\n`)
  const line = `req -x509 -config profile -extensions own -newkey ec -pkeyopt group:P-256 -nodes -days 1 -subj /${subject} -keyout ${subject}.key -out ${subject}`
  const signer = issuer ? ['-CA', issuer, '-CAkey', `${issuer}.key`] : []
  execFileSync('openssl', [...line.split(' '), ...signer], { cwd, stdio: 'pipe' })
  return new X509Certificate(readFileSync(join(cwd, subject)))
}

test('only a factory chain of Android outlasts its dates', withOpenssl, async () => {
  const hardware = 'bf853e03020100' + 'bf85400e300c0401aa0101ff0a01000401bb'
  const description = `1.3.6.1.4.1.11129.2.1.17=DER:302e0201030a01010201040a0101040107040030003019${hardware}`
  const [stranger, root] = [issue('CN=root'), issue('CN=root')]
  const chainBelow = (name: string, batch = isIssuer) =>
    [
      root,
      issue(name, 'CN=root'),
      issue('CN=batch', name, batch),
      issue('CN=key', 'CN=batch', description),
    ].reverse()
  const said = async (
    chain: readonly X509Certificate[],
    days: number,
    more: EvidencePolicy = {},
  ) => {
    const policy = {
      kind: 'android',
      roots: [root.raw],
      atMs: Date.now() + days * 86_400_000,
      ...more,
    } as const
    const verdict = await verifyEvidence({ report: Buffer.from(chain.join('')) }, policy)
    return verdict.ok || verdict.fault
  }
  const [factory, other, remote] = [
    chainBelow('serialNumber=1'),
    chainBelow('serialNumber=1'),
    chainBelow('CN=Droid'),
  ]
  assert.deepEqual([await said(factory, 9), await said(remote, 0)], [true, true])
  assert.equal(await said(remote, 9), 'evidence_expired')
  assert.equal(await said(factory, -9), 'evidence_expired')
  assert.equal(await said(factory, 9, { roots: undefined }), 'evidence_root')
  assert.notEqual(await said(factory, 9, { roots: [stranger.raw] }), true)
  for (const cut of [1, 2])
    assert.notEqual(await said([...other.slice(0, cut), ...factory.slice(cut)], 9), true)
  assert.equal(await said(chainBelow('serialNumber=1', description), 9), 'evidence_chain')
})

test('a VLEK signs only reports that name a VLEK', withOpenssl, async () => {
  const said = async ({ report, vcek, root }: ReturnType<typeof amdChip>, signer: number) => {
    const evidence = { report: report(Uint8Array.of(1), 0, signer), certificates: [vcek] }
    const verdict = await verifyEvidence(evidence, { kind: 'sev-snp', roots: [root] })
    return verdict.ok ? verdict.value.claims.provider : verdict.fault
  }
  const cloud = amdChip('cloud.example')
  assert.equal(await said(cloud, 1), 'cloud.example')
  assert.equal(await said(cloud, 0), 'evidence_incomplete')
  assert.equal(await said(amdChip(), 1), 'evidence_incomplete')
  assert.equal(await said(cloud, 7), 'evidence_algorithm')
})

test(
  'without an extended key usage, an endorsement certificate must name its TPM',
  withOpenssl,
  () => {
    const roots = [issue('CN=maker').raw]
    const [decrypts, ofGoogle] = ['keyUsage=keyEncipherment', '1.3.6.1.4.1.11129.2.1.21=DER:3000']
    for (const [lines, isAccepted] of [
      [[decrypts, ofGoogle], true],
      [[decrypts, 'subjectAltName=dirName:tpm', '[tpm]', 'a.2.23.133.2.1=id:00001014'], true],
      [[decrypts], false],
      [['keyUsage=digitalSignature', ofGoogle], false],
      [[decrypts, ofGoogle, 'extendedKeyUsage=serverAuth'], false],
    ] as const) {
      const { raw, publicKey } = issue('CN=ek', 'CN=maker', lines.join('\n'))
      const endorsementKey = publicKey.export({ type: 'spki', format: 'der' })
      const shown = { endorsementKey, certificates: [raw], attestationKey: new Uint8Array(0) }
      const verdict = challengeTpm(shown, { roots }, { secret: new Uint8Array(32), random })
      // The empty attestation key is read only after the certificate is accepted.
      assert.equal(
        verdict.ok || verdict.fault,
        isAccepted ? 'evidence_malformed' : 'evidence_chain',
      )
    }
  },
)
