// A machine that uses a trusted key to sign evidence of another kind.

import assert from 'node:assert/strict'
import { createPublicKey } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { type Evidence, type EvidencePolicy, verifyEvidence } from '@myelin/attestation'
import { tpmMissing } from '@myelin/fixtures/keys/software-tpm'
import { amdChip, certifiedTpm, freshTpm } from '@myelin/fixtures/keys/stand-ins'
import { skipWithoutTool } from '@myelin/testkit'
import { type CborValue, encodeCbor } from '@myelin/wire/cbor'

const nonce = new Uint8Array(32).fill(7)
const withOpenssl = { skip: skipWithoutTool('openssl') }
const said = async (evidence: Evidence, policy: EvidencePolicy) => {
  const verdict = await verifyEvidence(evidence, { nonce, ...policy })
  return verdict.ok || verdict.fault
}

test('a TPM with changed registers cannot claim the old ones in a token of Arm', {
  skip: withOpenssl.skip || tpmMissing,
}, async () => {
  const { run, path } = await certifiedTpm()
  run(`tpm2 pcrextend 7:sha256=${'ab'.repeat(32)}`)
  run('tpm2 createak -C ek.ctx -G ecc -g sha256 -s ecdsa -c ak.ctx -f pem -u ak.pem')
  run('tpm2 flushcontext -t')
  const components = [0, 2, 4, 7].map(
    (index) => new Map([[2, new Uint8Array(33).fill(index, 0, 1)]]),
  )
  const claims = new Map<number, CborValue>([
    [10, nonce],
    [265, 'psa'],
    [2395, 0x3000],
    [2399, components],
  ])
  const [header, payload] = [encodeCbor(new Map([[1, -7]])), encodeCbor(claims)]
  // A restricted key signs anything that does not begin as a quote does.
  writeFileSync(path('data'), encodeCbor(['Signature1', header, new Uint8Array(0), payload]))
  run('tpm2 sign -c ak.ctx -g sha256 -o signature data')
  const signed = readFileSync(path('signature'))
  const signature = new Uint8Array([...signed.subarray(6, 38), ...signed.subarray(40)])
  const evidence = { report: encodeCbor([header, new Map(), payload, signature]) }
  const key = createPublicKey(readFileSync(path('ak.pem'))).export({ type: 'spki', format: 'der' })
  const policy = { keys: [key], measurements: [freshTpm] }
  assert.equal(await said(evidence, policy), 'evidence_kind')
  assert.equal(await said(evidence, { ...policy, kind: 'tpm' }), 'evidence_kind')
  assert.equal(await said(evidence, { ...policy, kind: 'psa' }), true, 'the token itself is sound')
})

test('a root counts for one kind, and a key is never ignored', withOpenssl, async () => {
  const { report, vcek, root } = amdChip()
  const evidence = { report: report(nonce), certificates: [vcek] }
  const policy = { roots: [root], kind: 'sev-snp' } as const
  assert.equal(await said(evidence, policy), true)
  assert.equal(await said(evidence, { ...policy, keys: [root] }), 'evidence_key')
  assert.equal(await said(evidence, { ...policy, kind: 'android' }), 'evidence_kind')
  assert.equal(await said(evidence, { roots: [root] }), 'evidence_kind')
})

test('an event log is never ignored', withOpenssl, async () => {
  const { report, vcek, root } = amdChip()
  const evidence = { report: report(nonce), certificates: [vcek], eventLog: new Uint8Array(0) }
  assert.equal(await said(evidence, { roots: [root], kind: 'sev-snp' }), 'evidence_event_log')
})
