// Revocation lists that are made against RFC 5280 §5: they clear nobody, and whom they revoke stays revoked.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyBytes } from '@myelin/base'
import {
  authority,
  day,
  extension,
  type Holder,
  make,
  now,
} from '@myelin/fixtures/certificates/certificate-maker'
import { der } from '../src/der/der-writer.ts'
import { extensionOids } from '../src/der/oids.ts'
import { keyIdOf } from '../src/x509/certificate/key-id.ts'
import type { Rulebook } from '../src/x509/certificate/rulebook.ts'
import { encodeSigned, signatureIdentifier } from '../src/x509/issuing/signature-encoder.ts'
import { CertificateVerifier } from '../src/x509/path/certificate-verifier.ts'

const root = await make({ commonName: 'root', extensions: authority() })
const place = (...names: Uint8Array[]) => der.explicit(0, der.explicit(0, ...names))
const uri = (text: string) => der.implicit(6, new TextEncoder().encode(text))
const here = uri('http://example.org/a.crl')
const leaf = await make({
  commonName: 'leaf',
  issuer: root,
  extensions: [
    extension(extensionOids.crlDistributionPoints, der.sequence(der.sequence(place(here)))),
  ],
})

const number = extension(extensionOids.crlNumber, der.integer(7))
const keyId = extension(
  extensionOids.authorityKeyId,
  der.sequence(der.implicit(0, keyIdOf(root.key.publicKey))),
)
const scope = (isCritical: boolean, ...fields: Uint8Array[]) =>
  extension(extensionOids.issuingDistributionPoint, der.sequence(...fields), isCritical)

function entry({ certificate }: Holder, reason?: number): Uint8Array {
  const code = reason === undefined ? emptyBytes : der.value(0x0a, Uint8Array.of(reason))
  const extensions =
    reason === undefined ? emptyBytes : der.sequence(extension(extensionOids.reasonCode, code))
  return der.sequence(der.integer(certificate.serialNumber), der.time(now - day), extensions)
}

/** `entries` undefined: the field is absent. */
function list(extensions: readonly Uint8Array[], entries?: readonly Uint8Array[]) {
  const body = der.sequence(
    der.integer(1),
    signatureIdentifier(root.key.algorithm),
    root.name,
    der.time(now - day),
    der.time(now + day),
    entries === undefined ? emptyBytes : der.sequence(...entries),
    der.explicit(0, der.sequence(...extensions)),
  )
  return encodeSigned(body, root.key)
}

/** What the list is told to be, and what it makes of the leaf where lists are needed, and where not. */
async function judge(encoded: Promise<Uint8Array>, rules: Rulebook = 'usual', isStrict = true) {
  const outcomes = (['hard', 'soft'] as const).map(async (revocation) => {
    const verifier = new CertificateVerifier({
      clock: { wallMs: () => now },
      anchors: [root.certificate.encoded],
      policy: { profile: 'plain', rules, isStrict },
      revocation,
    })
    const taken = verifier.updateCrl(await encoded)
    const again = verifier.updateCrl(await encoded)
    assert.deepEqual(again.ok, taken.ok)
    const verified = verifier.verify([leaf.certificate.encoded], { purpose: 'any' })
    return [taken.ok ? 'taken' : taken.fault, verified.ok ? 'verified' : verified.fault]
  })
  const [[taken, hard] = [], [, soft] = []] = await Promise.all(outcomes)
  return [taken, hard, soft]
}

const [unknown, revoked] = ['revocation_unknown', 'certificate_revoked']

test('a list without a number clears nobody, and condemns', async () => {
  assert.deepEqual(await judge(list([keyId, number])), ['taken', 'verified', 'verified'])
  assert.deepEqual(await judge(list([keyId])), ['crl_number_missing', unknown, 'verified'])
  const bad = list([keyId], [entry(leaf)])
  assert.deepEqual(await judge(bad), ['crl_number_missing', revoked, revoked])
  assert.deepEqual(await judge(list([keyId]), 'usual', false), ['taken', 'verified', 'verified'])
})

test('a list with two entries for one certificate counts as the worse of them', async () => {
  const other = await make({ commonName: 'other', issuer: root })
  const twice = list([keyId, number], [entry(other), entry(other)])
  assert.deepEqual(await judge(twice), ['crl_entry_repeated', unknown, 'verified'])
  const removeFromList = 8
  for (const entries of [
    [entry(leaf), entry(leaf, removeFromList)],
    [entry(leaf, removeFromList), entry(leaf)],
  ]) {
    const contradiction = list([keyId, number], entries)
    assert.deepEqual(await judge(contradiction), ['crl_entry_repeated', revoked, revoked])
  }
})

test('the scope of a list is critical', async () => {
  const right = list([keyId, number, scope(true, place(here))])
  assert.deepEqual(await judge(right), ['taken', 'verified', 'verified'])
  const wrong = list([keyId, number, scope(false, place(here))])
  assert.deepEqual(await judge(wrong), ['crl_criticality', unknown, 'verified'])
})

test('to the letter a list names the key of its issuer, and leaves out entries that it has not', async () => {
  assert.deepEqual(await judge(list([number])), ['taken', 'verified', 'verified'])
  const nameless = await judge(list([number]), 'rfc5280')
  assert.deepEqual(nameless, ['crl_key_identifier', unknown, 'verified'])
  assert.deepEqual(await judge(list([keyId, number], [])), ['taken', 'verified', 'verified'])
  const empty = await judge(list([keyId, number], []), 'rfc5280')
  assert.deepEqual(empty, ['crl_form', unknown, 'verified'])
})

test('for browsers a part of a list is named by URIs alone', async () => {
  const host = der.implicit(2, new TextEncoder().encode('example.org'))
  const check = (...fields: Uint8Array[]) =>
    judge(list([keyId, number, scope(true, ...fields)]), 'browser')
  assert.deepEqual(await check(place(here)), ['taken', 'verified', 'verified'])
  const isTrue = Uint8Array.of(0xff)
  for (const fields of [
    [place(here, host)],
    [place(here), der.implicit(4, isTrue)],
    // Without any name.
    [der.implicit(1, isTrue)],
  ])
    assert.deepEqual(await check(...fields), ['crl_scope', unknown, 'verified'])
})
