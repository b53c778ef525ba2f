// Published evidence of real hardware and of Arm's reference firmware, with its known verdicts.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createPublicKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  type Evidence,
  type EvidencePolicy,
  replayEventLog,
  verifyEvidence,
} from '@myelin/attestation'
import { tpmMissing } from '@myelin/fixtures/keys/software-tpm'
import { sharedPath, skipWithout } from '@myelin/testkit'
import { readIntel } from '../src/intel.ts'

const folder = sharedPath('vectors/attestation') ?? ''
const skip = skipWithout('vectors/attestation')
const slow = { skip, tags: ['slow'] }
const file = (name: string) => readFileSync(join(folder, name))
const chain = (name: string) =>
  String(file(name))
    .split(/(?=-----BEGIN)/)
    .map((pem) => new X509Certificate(pem).raw)
const at = (date: string) => ({ atMs: Date.parse(`${date}Z`) })
type Sample = readonly [Evidence, EvidencePolicy]
const amd = (name: string): Sample => [
  {
    report: file(`sev-snp/${name}.report`),
    certificates: [
      file(`sev-snp/${name}.vcek.der`),
      ...chain(`sev-snp/ask-ark-${name.slice(0, -2)}.pem`),
    ],
  },
  at('2026-06-01T00:00'),
]
const intel = (name: string, date: string): Sample => [
  {
    report: file(`intel-dcap/${name}`),
    collateral: String(file(`intel-dcap/${name}_collateral.json`)),
  },
  at(date),
]
const alone = (name: string, date: string): Sample => [{ report: file(name) }, at(date)]
const arm = (name: string, key: string): Sample => [
  { report: file(`arm/${name}`) },
  {
    kind: name.startsWith('cca') ? 'cca' : 'psa',
    keys: [createPublicKey(file(`arm/${key}`)).export({ type: 'spki', format: 'der' })],
  },
]
const said = async (evidence: Evidence, policy: EvidencePolicy) => {
  const verdict = await verifyEvidence(evidence, policy)
  return verdict.ok ? `${verdict.value.kind} ${verdict.value.measurement}` : verdict.fault
}

const samples: readonly (readonly [string, () => Sample, RegExp])[] = [
  ['milan-a', () => amd('milan-a'), /evidence_debug/],
  ['milan-b', () => amd('milan-b'), /^sev-snp 7a1e5c26.*cd81841f$/],
  ['genoa-a', () => amd('genoa-a'), /^sev-snp 5feee30d.*0c23fca1$/],
  ['turin-a', () => amd('turin-a'), /^sev-snp 6d6c3545.*243619d4$/],
  ['tdx', () => intel('tdx_quote', '2025-06-21T10:32:27'), /^tdx \w{96}$/],
  ['tdx 60 days later', () => intel('tdx_quote', '2025-08-20T10:32:27'), /evidence_expired/],
  ['sgx', () => intel('sgx_quote', '2025-06-21T10:56:11'), /evidence_tcb/],
  ['outdated tdx', () => intel('tdx_quote_outdated', '2026-02-20T10:58:51'), /evidence_tcb/],
  [
    'nitro a',
    () => alone('aws-nitro/document-a.cbor', '2022-11-09T22:52:00'),
    /^nitro 22f9e1c9.*6f977d01$/,
  ],
  [
    'nitro a day later',
    () => alone('aws-nitro/document-a.cbor', '2022-11-10T22:52:00'),
    /evidence_expired/,
  ],
  ['nitro b', () => alone('aws-nitro/document-b.cbor', '2025-05-05T23:27:32'), /evidence_nonce/],
  ['psa 2', () => arm('psa-2_0_0_sign1.bin', 'psa-public.pem'), /^psa /],
  ['psa 1', () => arm('psa-iot-1_sign1.bin', 'psa-public.pem'), /^psa /],
  ['cca', () => arm('cca_token.cbor', 'cca_platform.pub'), /^cca /],
  [
    'caiman',
    () => alone('android/caiman-sdk36-TEE_EC_RKP.pem', '2025-09-27T00:00'),
    /^android 06a23925b6/,
  ],
  [
    'marlin',
    () => alone('android/marlin-sdk29-TEE_EC_NONE.pem', '2025-01-01T00:00'),
    /evidence_root/,
  ],
  [
    'tpm with SHA-1',
    () => alone('tpm/windows_gcp_shielded_vm.json', '2025-01-01T00:00'),
    /evidence_algorithm/,
  ],
]

for (const [name, sample, expected] of samples)
  test(`${name} gets its verdict, and is refused when it is changed or cut`, slow, async () => {
    const [evidence, policy] = sample()
    const verdict = await said(evidence, policy)
    assert.match(verdict, expected)
    if (verdict.startsWith('evidence_')) return
    assert.equal(await said(evidence, { ...policy, nonce: Uint8Array.of(9) }), 'evidence_nonce')
    assert.equal(await said(evidence, { ...policy, measurements: ['ab'] }), 'evidence_measurement')
    assert.equal(await said(evidence, { ...policy, claims: { none: '' } }), 'evidence_claim')
    assert.match(await said(evidence, { ...policy, roots: [], keys: [] }), /evidence_(root|key)/)
    // Intel's signature covers the header and the body of a quote.
    const signed = name === 'tdx' ? 632 : evidence.report.length - 32
    for (let index = 0; index < signed; index += Math.ceil(signed / 24)) {
      const report = Uint8Array.from(evidence.report, (byte, i) => (i === index ? byte ^ 1 : byte))
      assert.match(await said({ ...evidence, report }, policy), /^evidence_/, `byte ${index}`)
    }
    assert.match(
      await said({ ...evidence, report: evidence.report.subarray(0, 300) }, policy),
      /^evidence_/,
    )
  })

test('an event log leads to the registers of tpm2_eventlog', {
  ...slow,
  skip: skip || tpmMissing,
}, () => {
  const name = 'tpm/ubuntu_2104_eventlog.bin'
  const theirs = String(
    execFileSync('tpm2', ['eventlog', join(folder, name)], { stdio: 'pipe' }),
  ).matchAll(/^ +(\d+) *: 0x(\w{64})$/gm)
  const value = new Map([...theirs].map(([, index, hex]) => [Number(index), hex?.toLowerCase()]))
  assert.match(value.get(7) ?? '', /^0d8847bc/)
  assert.deepEqual(replayEventLog(file(name)), { ok: true, value })
  assert.equal(replayEventLog(file(name).subarray(0, -1)).ok, false)
})

test('oversize evidence is refused, and a missing package names its installation', async () => {
  const report = new Uint8Array(1_000_000)
  assert.equal(await said({ report }, {}), 'evidence_too_large')
  await assert.rejects(
    readIntel({ report }, {}, () => Promise.reject(new Error('absent'))),
    /myelin install attestation/,
  )
})

test('evidence of another shape is refused with the right one', async () => {
  const report = new Uint8Array(8)
  for (const evidence of [undefined, report, {}, { report: 'text' }, { report, collateral: {} }])
    await assert.rejects(verifyEvidence(evidence as never), { code: 'BASE_OPTION' })
})
