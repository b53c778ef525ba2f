// Quotes of a software TPM.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { verifyEvidence } from '@myelin/attestation'
import { base64Encode, hexEncode, utf8Encode } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import { softwareTpm, tpmMissing } from '@myelin/fixtures/keys/software-tpm'
import { tpmKeys } from '@myelin/keystore/tpm'

test('a quote is refused after a register has changed', { skip: tpmMissing }, async () => {
  const { tcti } = await softwareTpm()
  await using tpm = await tpmKeys({ store: memoryStore(), tcti })
  const policy = { keys: [await tpm.attestationKey()], nonce: new Uint8Array(32).fill(7) }
  const quoted = async () => {
    const { attest, signature, pcrs } = await tpm.quote({ nonce: policy.nonce, pcrs: [0, 7] })
    const document = {
      format: 'myelin-tpm-quote',
      version: 1,
      attest: base64Encode(attest),
      signature: base64Encode(signature),
      pcrs: Object.fromEntries(pcrs.map(({ index, value }) => [index, hexEncode(value)])),
    }
    return { report: utf8Encode(JSON.stringify(document)) }
  }
  const before = await verifyEvidence(await quoted(), policy)
  assert.ok(before.ok)
  execFileSync('tpm2', ['pcrextend', '-T', tcti, `7:sha256=${'ab'.repeat(32)}`])
  const measurements = [before.value.measurement]
  const after = await verifyEvidence(await quoted(), { ...policy, measurements })
  assert.equal(after.ok || after.fault, 'evidence_measurement')
})
