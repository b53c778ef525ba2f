import assert from 'node:assert/strict'
import { test } from 'node:test'
import { agentRequest, testAuthority } from '@myelin/fixtures/certificates/test-authority'
import {
  CertificateVerifier,
  decodeOcspResponse,
  decodeRevocationList,
} from '@myelin/identity/x509'
import { VirtualClock } from '@myelin/testkit'

const lateMs = 3000

test('an agent whose clock is late hears of a revocation from the list and from the responder', async () => {
  const clock = new VirtualClock()
  using authority = await testAuthority({ clock })
  const issued = await authority.issue(agentRequest())
  assert(issued.ok)
  const { certificate, chain } = issued.value
  const [root] = authority.issuers.all()
  const open = (revocation: 'hard' | 'soft') =>
    new CertificateVerifier({
      clock: { wallMs: () => clock.wallMs() - lateMs },
      anchors: [root?.certificate.encoded as Uint8Array],
      policy: { profile: 'plain' },
      revocation,
    })
  const lists = () =>
    ['root-1', 'europe-1'].map((label) => authority.lists.newest(label)?.encoded as Uint8Array)
  const outcome = (verifier: CertificateVerifier, ocsp: readonly Uint8Array[] = []) => {
    const result = verifier.verify(chain, { purpose: 'any', ocsp })
    return result.ok ? 'verified' : result.fault
  }
  const hard = open('hard')
  for (const list of lists()) assert(hard.updateCrl(list).ok)
  assert.equal(outcome(hard), 'verified')
  assert((await authority.revoke(certificate.serialNumber)).ok)
  for (const list of lists()) assert(hard.updateCrl(list).ok)
  assert.equal(outcome(hard), 'certificate_revoked')
  const staple = await authority.ocsp.staple(certificate.serialNumber)
  assert(staple.ok)
  assert.equal(outcome(open('soft'), [staple.value.encoded]), 'certificate_revoked')
})

test('lists and answers begin before they are made, for verifiers that know no tolerance', async () => {
  const clock = new VirtualClock()
  using authority = await testAuthority({ clock })
  const issued = await authority.issue(agentRequest())
  assert(issued.ok)
  const list = decodeRevocationList(authority.lists.newest('europe-1')?.encoded as Uint8Array)
  assert(list.ok)
  assert(list.value.thisUpdateMs <= clock.wallMs() - lateMs)
  const staple = await authority.ocsp.staple(issued.value.certificate.serialNumber)
  assert(staple.ok)
  const answer = decodeOcspResponse(staple.value.encoded)
  assert(answer.ok)
  assert((answer.value.answers[0]?.thisUpdateMs ?? Infinity) <= clock.wallMs() - lateMs)
})
