import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  type CertificateAuthority,
  decodeTrustBundle,
  encodeTrustBundle,
  keyFingerprint,
  type TrustBundle,
} from '@myelin/authority'
import {
  agentRequest,
  europeSettings,
  rootSettings,
  testAuthority,
} from '@myelin/fixtures/certificates/test-authority'
import { VirtualClock, verifies } from '@myelin/testkit'

function newestBundle(
  authority: CertificateAuthority,
  trusted: Pick<TrustBundle, 'roots' | 'generation'>,
) {
  const bundle = decodeTrustBundle(authority.bundles.newest()?.text ?? '', trusted)
  assert(bundle.ok, bundle.ok ? '' : bundle.fault)
  return bundle.value
}

test('an issuer that lost its key is distrusted at once, and another takes over', async () => {
  verifies('R180')
  const clock = new VirtualClock()
  using authority = await testAuthority({ clock })
  const [root, europe] = authority.issuers.all()
  assert(root !== undefined && europe !== undefined)
  const anchors = { roots: [root.certificate], generation: 0 }
  const before = newestBundle(authority, anchors)
  assert.deepEqual(before.distrusted, [])
  await authority.distrust('europe-1')
  const after = newestBundle(authority, before)
  assert.equal(after.generation, before.generation + 1)
  assert.deepEqual(after.distrusted, [keyFingerprint(europe.certificate)])
  const list = authority.certificate(europe.certificate.serialNumber)
  assert.equal(list?.reason, 'cACompromise')
  const issued = await authority.issue(agentRequest())
  assert(issued.ok)
  assert.equal(issued.value.issuer, 'europe-2')
  // What was replaced does not come back.
  const old = decodeTrustBundle(authority.bundles.newest()?.text ?? '', after)
  assert.deepEqual(old, { ok: false, fault: 'bundle_old' })
})

test('a new root is known half its life before it signs, by the word of the old one', async () => {
  verifies('R181')
  const clock = new VirtualClock()
  using authority = await testAuthority({ clock })
  const old = authority.issuers.byLabel('root-1')?.certificate
  assert(old !== undefined)
  await clock.advance(5.1 * 365 * 86_400_000)
  await authority.maintain()
  const { roots } = newestBundle(authority, { roots: [old], generation: 0 })
  assert.equal(roots.length, 2)
  assert.equal(authority.issuers.active('root')?.label, 'root-1')
})

test('a bundle is refused that is changed, or signed by whom it distrusts', async () => {
  using authority = await testAuthority()
  const root = authority.issuers.byLabel('root-1')?.certificate
  const text = authority.bundles.newest()?.text ?? ''
  assert(root !== undefined)
  const anchors = { roots: [root], generation: 0 }
  const { payload, signatures } = JSON.parse(text) as { payload: string; signatures: unknown[] }
  const fields = JSON.parse(Buffer.from(payload, 'base64url').toString()) as object
  const changed = Buffer.from(JSON.stringify({ ...fields, generation: 99 })).toString('base64url')
  const fault = (one: unknown) => {
    const bundle = decodeTrustBundle(JSON.stringify(one), anchors)
    return bundle.ok ? 'accepted' : bundle.fault
  }
  assert.equal(fault({ payload, signatures }), 'accepted')
  assert.equal(fault({ payload: changed, signatures }), 'bundle_signature')
  assert.equal(fault({ payload, signatures: [] }), 'bundle_signature')
  assert.equal(fault({ payload, signatures: [null, 7, {}] }), 'bundle_signature')
  assert.equal(fault({ payload: 'AAAA', signatures }), 'bundle_malformed')
  assert.equal(fault([]), 'bundle_malformed')
  // With a second root the first one can go, and then it has no word any more.
  await assert.rejects(authority.distrust('root-1'), /the only root/)
  await authority.createIssuer('second', rootSettings())
  const both = newestBundle(authority, anchors)
  await authority.distrust('root-1')
  assert.deepEqual(newestBundle(authority, both).roots.length, 1)
  // Nor may it name its successor.
  const stolen = await authority.issuers.keyOf('root-1')
  assert(stolen !== undefined)
  const thief = { generation: 99, issuedMs: 1, roots: both.roots.slice(1) }
  const last = await encodeTrustBundle({ ...thief, distrusted: [keyFingerprint(root)] }, [stolen])
  assert.deepEqual(decodeTrustBundle(last, anchors), { ok: false, fault: 'bundle_signature' })
  // An agent that knows only the first root needs the bundle in which that has named the second.
  const newest = authority.bundles.newest()?.text ?? ''
  assert.ok(decodeTrustBundle(newest, anchors).ok)
  const withEarlier = (earlier: unknown[]) => JSON.stringify({ ...JSON.parse(newest), earlier })
  const byOldAlone = decodeTrustBundle(withEarlier([null, JSON.parse(last)]), anchors)
  assert.deepEqual(byOldAlone, { ok: false, fault: 'bundle_signature' })
  await assert.rejects(authority.createIssuer('late', europeSettings()), /no issuer "root"/)
})
