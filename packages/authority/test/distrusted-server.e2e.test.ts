// The HTTPS server of an authority whose issuer is revoked.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CertificateKeeper, enrol, keyFingerprint, renewEnrolled } from '@myelin/authority'
import { systemClock as clock, memoryStore, systemRandom as random } from '@myelin/base/system'
import { runningAuthority } from '@myelin/fixtures/certificates/running-authority'
import { MemoryKey } from '@myelin/identity'
import { eventually } from '@myelin/testkit'
import { loadHeld, saveHeld } from '../src/client/held-certificate.ts'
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

test('an agent that enrols again gives such a server no token, and still distrusts the issuer afterwards', async () => {
  await using running = await runningAuthority()
  const { authority } = running
  const store = memoryStore()
  using key = MemoryKey.generate('ecdsa-p256')
  const held = { ...(await enrol({ token: await running.token('lab'), key, clock })), key }
  const distrusted = [
    keyFingerprint(authority.issuers.byLabel('europe-1')?.certificate ?? assert.fail()),
  ]
  await saveHeld(store, {
    held,
    trust: {
      generation: 2,
      roots: authority.issuers.all().flatMap((one) => (one.isRoot ? one.certificate : [])),
      distrusted,
    },
  })
  await using keeper = await CertificateKeeper.open({ clock, random, store, followsLists: false })
  await assert.rejects(keeper.enrol(await running.token('lab')), /no trusted issuer has signed it/)
  await authority.distrust('europe-1')
  const token = await running.token('lab')
  await eventually(() => keeper.enrol(token).then(Boolean, () => false), {
    withinMs: maintainMs / 2,
    everyMs: 250,
  })
  const { trust } = (await loadHeld(store)) ?? assert.fail()
  assert.deepEqual(trust.distrusted, distrusted)
  assert.equal(trust.generation, 2, 'an earlier bundle would count as new')
})
