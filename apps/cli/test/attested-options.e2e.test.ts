// Options about evidence that would have no effect are refused, and missing ones are named.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testAuthority } from '@myelin/fixtures/certificates/test-authority'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { sharedPath, skipWithout } from '@myelin/testkit'

async function refuses(options: string, says: RegExp): Promise<void> {
  const { code, stderr } = await runMyelin(`attest verify absent ${options}`.split(' '))
  assert.match(stderr, says)
  assert.equal(code, 2)
}

test('a claim cannot be given twice', () =>
  refuses('--claim pcr1=A --claim pcr1=B', /--claim names "pcr1" twice/))

test('a day that its month lacks is refused', () => refuses('--at 2022-02-31', /--at takes a date/))

test('a refusal names the option that is missing', {
  skip: skipWithout('vectors/attestation'),
  tags: ['slow'],
}, async () => {
  const cwd = sharedPath('vectors/attestation') ?? ''
  for (const [words, says] of [
    ['sev-snp/turin-a.report', /--certificates/],
    ['intel-dcap/tdx_quote', /--collateral/],
    ['arm/cca_token.cbor', /--key/],
    ['arm/cca_token.cbor --key arm/cca_platform.pub', /--kind/],
  ] as const) {
    const { code, stdout } = await runMyelin(`attest verify ${words}`.split(' '), { cwd })
    assert.match(stdout, says)
    assert.equal(code, 1)
  }
})

test('a root is refused for evidence that is checked by its key', { tags: ['slow'] }, async () => {
  for (const options of ['--kind tpm', '--kind psa', '--kind cca', '--key absent'])
    await refuses(`${options} --root absent`, /--root has no effect/)
})

test('a token for an Arm device takes no root', async () => {
  using authority = await testAuthority()
  const grant = { profile: 'agent', subject: { commonName: 'lab-7' } } as const
  const trusted = { keys: [Uint8Array.of(1)], roots: [Uint8Array.of(2)] }
  for (const kind of ['psa', 'cca'] as const) {
    const attested = { kind, measurements: ['ab'.repeat(32)], ...trusted }
    const made = authority.tokens.create({ grant, url: 'https://ca.example.org', attested })
    await assert.rejects(made, /has no root/)
  }
})
