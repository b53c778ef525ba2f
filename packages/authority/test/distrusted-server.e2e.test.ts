// The HTTPS server of an authority whose issuer is revoked.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { enrol, keyFingerprint, renewEnrolled } from '@myelin/authority'
import { systemClock as clock } from '@myelin/base/system'
import { runningAuthority } from '@myelin/fixtures/certificates/running-authority'
import { MemoryKey } from '@myelin/identity'
import { eventually } from '@myelin/testkit'
import { maintainMs } from '../src/limits.ts'

test('agents refuse a server of a distrusted issuer, which replaces its certificate', async () => {
  await using running = await runningAuthority()
  const { authority } = running
  using currentKey = MemoryKey.generate('ecdsa-p256')
  using key = MemoryKey.generate('ecdsa-p256')
  const current = await enrol({ token: await running.token('lab'), key: currentKey, clock })
  const distrusted = [
    keyFingerprint(authority.issuers.byLabel('europe-1')?.certificate ?? assert.fail()),
  ]
  const renew = () => renewEnrolled({ current, currentKey, key, clock, distrusted })
  await assert.rejects(renew(), /no trusted issuer has signed it/)
  await authority.distrust('europe-1')
  await eventually(() => renew().then(Boolean, () => false), {
    withinMs: maintainMs / 2,
    everyMs: 250,
  })
})
