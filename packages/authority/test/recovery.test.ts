// Which expired certificates a recovery renews.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { agentRequest, testAuthority } from '@myelin/fixtures/certificates/test-authority'
import { MemoryKey } from '@myelin/identity'
import { VirtualClock } from '@myelin/testkit'

const dayMs = 86_400_000

test('a recovery renews the last certificates of holders that were not revoked, until it ends', async () => {
  const clock = new VirtualClock()
  using authority = await testAuthority({ clock })
  const { recovery } = authority
  const newKey = () => ({ publicKey: MemoryKey.generate('ecdsa-p256').publicKey })
  const issue = async (commonName: string) => {
    const request = { ...agentRequest(), ...newKey(), subject: { commonName }, lifetimeMs: dayMs }
    const issued = await authority.issue(request)
    return issued.ok ? issued.value.certificate.serialNumber : assert.fail(issued.fault)
  }
  const renews = async (serial: Uint8Array) => (await authority.renew(serial, newKey())).ok
  const ancient = await issue('ancient')
  await clock.advance(30 * dayMs)
  const [replaced, beforeTheft] = [await issue('lab'), await issue('stolen')]
  await clock.advance(dayMs / 2)
  const stolen = await issue('stolen')
  await clock.advance(0.75 * dayMs)
  await authority.revoke(stolen)
  const [last, gone] = [await issue('lab'), await issue('gone')]
  await clock.advance(7 * dayMs)
  assert.ok(await recovery.exclude('gone', 'keyCompromise'))
  assert.match(recovery.lapsed(clock.wallMs() - 10 * dayMs).join(';'), /^CN=lab[^;]*$/)
  assert.ok(!(await renews(last)))
  await recovery.open({ backMs: 10 * dayMs, forMs: dayMs })
  for (const [name, serial] of Object.entries({ ancient, replaced, beforeTheft, stolen, gone }))
    assert.ok(!(await renews(serial)), name)
  for (const _ of ['the answer is lost', 'it arrives']) assert.ok(await renews(last))
  await clock.advance(dayMs)
  assert.ok(!(await renews(last)))
})

async function lapsedHolders(...names: string[]) {
  const clock = new VirtualClock()
  const authority = await testAuthority({ clock })
  const newKey = () => ({ publicKey: MemoryKey.generate('ecdsa-p256').publicKey })
  const serials = new Map<string, Uint8Array>()
  for (const commonName of names) {
    const request = { ...agentRequest(), ...newKey(), subject: { commonName }, lifetimeMs: dayMs }
    const issued = await authority.issue(request)
    assert.ok(issued.ok)
    serials.set(commonName, issued.value.certificate.serialNumber)
  }
  await clock.advance(3 * dayMs)
  const renews = async (name: string) =>
    (await authority.renew(serials.get(name) ?? assert.fail(), newKey())).ok
  return { clock, authority, renews }
}

test('a recovery for one name renews no other, and leaves an earlier one open', async () => {
  const { authority, renews } = await lapsedHolders('ann', 'bob', 'eva')
  using _ = authority
  const { recovery } = authority
  for (const name of ['ann', 'bob'])
    await recovery.open({ backMs: 10 * dayMs, forMs: dayMs, subjects: recovery.subjectsOf(name) })
  assert.deepEqual([await renews('ann'), await renews('eva')], [true, false])
  await recovery.end()
  assert.equal(await renews('bob'), false)
})

test('a grace period renews what has expired lately, and was neither revoked nor replaced', async () => {
  const { clock, authority, renews } = await lapsedHolders('ann', 'late', 'eva')
  using _ = authority
  await authority.recovery.allowGrace(3 * dayMs)
  await authority.recovery.exclude('eva', 'keyCompromise')
  assert.deepEqual([await renews('ann'), await renews('eva')], [true, false])
  await clock.advance(dayMs / 2)
  assert.equal(await renews('ann'), false)
  await clock.advance(dayMs)
  assert.equal(await renews('late'), false)
})
