import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { revokeWithRenewals } from '../src/authority/holder-revocation.ts'

test('a renewal after the listing is revoked as well', async () => {
  await using swarm = await CertifiedSwarm.open()
  const bob = await swarm.agent('bob')
  const serialNumbers = [bob.issued.certificate.serialNumber]
  await swarm.renew(bob)
  const revocation = { name: 'bob', serialNumbers, reason: 'keyCompromise' } as const
  assert.equal((await revokeWithRenewals(swarm.authority, revocation)).size, 2)
  assert.deepEqual(swarm.authority.validCertificatesOf('bob'), [])
})
