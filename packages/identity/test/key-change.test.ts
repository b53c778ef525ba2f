// Revocation lists of an authority that has several keys (RFC 5280 §6.3.3).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  authority,
  day,
  type Holder,
  make,
  now,
} from '@myelin/fixtures/certificates/certificate-maker'
import { encodeRevocationList } from '../src/x509/issuing/revocation-list-encoder.ts'
import { CertificateVerifier } from '../src/x509/path/certificate-verifier.ts'

const issuerBelow = (issuer: Holder | undefined, commonName = 'region') =>
  make({ commonName, issuer, extensions: authority() })
const leafOf = (issuer: Holder) => make({ commonName: 'leaf', issuer })
const root = await issuerBelow(undefined, 'root')
const region = await issuerBelow(root)
const sibling = await issuerBelow(root)
const leaf = await leafOf(region)
const revoked = ['certificate_revoked', 'certificate_revoked']
const unknown = ['verified', 'revocation_unknown']
const verified = ['verified', 'verified']

function list({ name, key }: Holder, holders: readonly Holder[] = [], fields: object = {}) {
  const entries = holders.map(({ certificate: { serialNumber } }) => ({
    serialNumber,
    revokedMs: now,
    reason: 'keyCompromise' as const,
  }))
  const times = { thisUpdateMs: now, nextUpdateMs: now + day }
  return encodeRevocationList(
    { issuer: name, number: 1, ...times, revoked: entries, ...fields },
    key,
  )
}

/** The verdicts on the last chain, in the modes soft and hard. */
async function verdicts(lists: readonly Promise<Uint8Array>[], ...chains: Holder[][]) {
  const encoded = await Promise.all(lists)
  return (['soft', 'hard'] as const).map((revocation) => {
    const trust = { anchors: [root.certificate.encoded], clock: { wallMs: () => now } }
    const verifier = new CertificateVerifier({ ...trust, policy: { profile: 'plain' }, revocation })
    for (const one of encoded) verifier.updateCrl(one)
    const results = chains.map((chain) =>
      verifier.verify(
        chain.map(({ certificate }) => certificate.encoded),
        { purpose: 'any' },
      ),
    )
    return results.map((result) => (result.ok ? 'verified' : result.fault)).at(-1)
  })
}

test('the list of the newest key covers what earlier keys have signed', async () => {
  const old = await issuerBelow(region)
  const older = await issuerBelow(old)
  const chain = [await leafOf(older), older, old, region]
  assert.deepEqual(await verdicts([list(root), list(region)], chain), verified)
  for (const one of chain.slice(0, -1))
    assert.deepEqual(await verdicts([list(root), list(region, [one])], chain), revoked)
})

test('the list of a revoked key neither revokes, nor vouches, nor displaces another', async () => {
  const [chain, above] = [[leaf, region, sibling], list(root, [sibling])]
  assert.deepEqual(await verdicts([list(root), list(sibling)], chain), verified)
  assert.deepEqual(await verdicts([above, list(sibling)], chain), unknown)
  assert.deepEqual(await verdicts([above, list(sibling, [leaf])], chain), unknown)
  const posing = list(sibling, [], { number: 9, issuerKeyId: region.certificate.subjectKeyId })
  assert.deepEqual(await verdicts([above, list(region, [leaf]), posing], chain), revoked)
})

test('keys do not vouch for themselves, alone or in a circle', async () => {
  const keys = await Promise.all(Array.from({ length: 6 }, () => issuerBelow(region)))
  const lists = [root, ...keys].map((key) => list(key))
  for (const count of [1, 2, 6])
    assert.deepEqual(await verdicts(lists, [leaf, region, ...keys.slice(0, count)]), unknown)
})

test('a revoked holder gains nothing by leaving out a key that the verifier has met', async () => {
  const lists = [list(root), list(sibling, [leaf])]
  const other = [await leafOf(sibling), sibling]
  assert.deepEqual(await verdicts(lists, [leaf, region], other, [leaf, region]), revoked)
})

test('another authority cannot sign lists by taking the names of issuer and root', async () => {
  const rival = await issuerBelow(root, 'rival')
  const falseRoot = await issuerBelow(rival, 'root')
  const falseRegion = await issuerBelow(falseRoot)
  const lists = [root, rival, falseRoot, falseRegion].map((key) => list(key))
  assert.deepEqual(await verdicts(lists, [leaf, region, falseRegion, falseRoot, rival]), unknown)
})
