// What changes while a request waits for the list of grants.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { useGrants } from '@myelin/authority'
import { agentRequest, testAuthority } from '@myelin/fixtures/certificates/test-authority'
import { MemoryKey } from '@myelin/identity'

/** An authority whose next read of the grants takes as long as the work given to `meanwhile`. */
async function slowAuthority() {
  const works: (() => Promise<unknown>)[] = []
  const authority = await testAuthority({
    readGrants: async () => {
      await works.shift()?.()
      return { cluster: 'first', owner: '', grants: [] }
    },
  })
  await useGrants(authority, { name: 'lab' })
  return { authority, meanwhile: (work: () => Promise<unknown>) => void works.push(work) }
}

test('a renewal that waits for the grants does not survive a revocation', async () => {
  const slow = await slowAuthority()
  using authority = slow.authority
  const key = MemoryKey.generate('ed25519')
  const first = await authority.issue(agentRequest({ key }))
  assert.ok(first.ok)
  const { serialNumber } = first.value.certificate
  slow.meanwhile(() => authority.revoke(serialNumber))
  const renewed = await authority.renew(serialNumber, key)
  assert.equal(renewed.ok || renewed.fault, 'certificate_revoked')
  assert.deepEqual(authority.validCertificatesOf('lab-7'), [])
})

test('an issuer that is distrusted while a request waits issues nothing', async () => {
  const slow = await slowAuthority()
  using authority = slow.authority
  const request = agentRequest({ key: MemoryKey.generate('ed25519') })
  slow.meanwhile(() => authority.distrust('europe-1'))
  const issued = await authority.issue(request)
  assert.equal(issued.ok || issued.fault, 'issuer_unknown')
  assert.deepEqual(authority.certificates(1, 'europe-1'), [])
  const again = await authority.issue(request)
  assert.equal(again.ok && again.value.issuer, 'europe-2')
})
