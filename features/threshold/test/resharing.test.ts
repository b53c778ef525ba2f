// Members change, while some are lost, crash, lie or come back from a backup.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { CertificateAuthority } from '@myelin/authority'
import { renewalStatement } from '@myelin/authority/members'
import { entryFor, rootList, rootSettings } from '@myelin/fixtures/certificates/threshold-samples'
import { MemoryKey, publicKeyFrom } from '@myelin/identity'
import { bytesOf } from '../src/forms.ts'
import { markRestored } from '../src/ledger.ts'
import { ledgerName } from '../src/names.ts'
import { Council, europe, type Passage } from './council.ts'
import { shareIn, signTogether } from './stolen-shares.ts'

const slow = { tags: ['slow'] }
const dayMs = 86_400_000
const replaced = ['ann', 'bob', 'dia']

function without(...off: string[]) {
  return async ({ from, to, call, deliver }: Passage) => {
    assert.ok(!off.includes(from) && !off.includes(to))
    return await deliver(call)
  }
}

/** A root that has revoked one certificate, and dia beside its members. */
async function founded(names?: string[], threshold?: number) {
  const council = await Council.open(names, threshold)
  await council.add('dia')
  const { authority, charter } = council.charter
  const publicKey = await council.founder.generate(charter, 'root-1')
  /** Resolves with "signed", or with the refusal. */
  const sign = async (off: string[], revoked = [entryFor('old')]) => {
    council.carry = without(...off)
    const list = await rootList(publicKey, revoked, council.clock.wallMs())
    const { signature, says } = await council.control(council.founderName, 'threshold-sign', {
      authority,
      ...list,
    })
    const isValid = publicKeyFrom(bytesOf(publicKey))?.isSignature(
      bytesOf(signature),
      bytesOf(list.message),
    )
    return isValid ? 'signed' : String(says)
  }
  assert.equal(await sign([]), 'signed')
  const share = (name: string) => shareIn(council.stores.get(name), 'root-1')
  /** Returns the restore. */
  const backUp = async (name: string) => {
    const store = council.stores.get(name) ?? assert.fail()
    const saved = (await store.get(ledgerName)) as Uint8Array
    return async () => {
      await store.put(ledgerName, saved)
      await markRestored(store)
      await council.start(name)
    }
  }
  council.carry = without('cem')
  return { council, sign, share, backUp, [Symbol.dispose]: () => council[Symbol.dispose]() }
}

test('a new member signs in place of a lost one, whose share fits no current one', async () => {
  using scene = await founded()
  const { council, sign, share } = scene
  const lost = await share('cem')
  assert.ok(await signTogether(lost, await share('bob')))
  await council.reshare(replaced)
  for (const name of replaced) assert.ok(!(await signTogether(lost, await share(name))), name)
  assert.equal(council.member('dia').parts.ledger.state.revocations.length, 1)
  assert.equal(await sign(['bob', 'cem']), 'signed')
  assert.equal((await council.send('cem', 'bob', { kind: 'news' })).fault, 'member_unknown')
})

test(
  'after a crash of all at any call, they sign, and the same command finishes',
  slow,
  async () => {
    for (let calls = 0, isOver = false; !isOver; calls += 1) {
      using scene = await founded()
      const { council, sign, share } = scene
      let left = calls
      council.carry = async (passage) => {
        if (passage.call.kind !== 'propose') left -= 1
        assert.ok(left >= -1)
        const answer = await without('cem')(passage)
        assert.ok(left >= 0)
        return answer
      }
      isOver = await council.reshare(replaced).then(
        () => true,
        () => false,
      )
      for (const name of replaced) await council.start(name)
      assert.equal(await sign(['cem']), 'signed', `after ${calls} calls`)
      council.approving = []
      council.aheadMs = 2 * dayMs
      if (!isOver) await council.reshare(replaced)
      assert.ok(await signTogether(await share('bob'), await share('dia')), `after ${calls} calls`)
    }
  },
)

test('nothing is dealt until all approve, nor to an agent that was not named', slow, async () => {
  using scene = await founded()
  const { council } = scene
  council.approving = ['dia']
  await assert.rejects(council.reshare(replaced), { fault: 'not_approved' })
  const [{ id }] = (await council.control('bob', 'threshold-status', {})).waiting
  const call = { kind: 'subshares', round: id, change: id }
  assert.equal((await council.send('dia', 'bob', call)).fault, 'not_approved')
  await council.control('bob', 'threshold-approve', { id })
  assert.equal((await council.send('cem', 'bob', call)).fault, 'member_unknown')
  council.carry = without('cem', 'dia')
  await assert.rejects(council.reshare(replaced), { fault: 'member_absent', message: /dia/ })
})

test('a dealer that lies is named, and the old shares go on', slow, async () => {
  using scene = await founded()
  const { council, sign } = scene
  for (const fault of ['key_share_invalid of bob', 'deal_invalid of bob', 'not seen the same']) {
    council.carry = async ({ from, to, call, deliver }) => {
      if (call.kind !== 'subshares' || from !== 'dia' || to !== 'bob') return await deliver(call)
      const answer = await deliver({ ...call, round: 'a'.repeat(32) })
      if (fault.startsWith('key')) answer.keys[0].secret = `AQ${'A'.repeat(41)}`
      if (fault.startsWith('deal')) answer.keys[0].points.reverse()
      return answer
    }
    await assert.rejects(council.reshare(replaced), new RegExp(fault))
    assert.equal(await sign(['bob', 'dia']), 'signed')
  }
  await assert.rejects(async () => {
    council.carry = without()
    await council.founder.generate(council.charter.charter, 'root-2')
  }, /change_unfinished/)
})

test('a member from an older backup signs nothing, and gets new shares', slow, async () => {
  using scene = await founded()
  const { council, sign, backUp } = scene
  const restore = await backUp('bob')
  await council.reshare(replaced)
  await restore()
  await council.control('bob', 'threshold-status', { resume: true })
  assert.ok(council.member('bob').isOutdated)
  assert.match(await sign(['dia']), /bob: members_changed/)
  await assert.rejects(council.reshare(['bob', 'ann', 'cem']), { fault: 'members_changed' })
  council.carry = without('cem')
  await council.reshare(replaced)
  assert.equal(await sign(['dia', 'cem']), 'signed')
})

test('another member takes the place of a lost founder', slow, async () => {
  using scene = await founded()
  const { council, sign } = scene
  council.carry = without('ann')
  await council.reshare(['bob', 'cem', 'dia'])
  assert.match(await sign([]), /bob: member_unknown, cem: member_unknown/)
  council.founderName = 'bob'
  assert.equal(await sign(['ann', 'cem']), 'signed')
})

test('3 of 5 leave out a member that is off, and take it in again', slow, async () => {
  using scene = await founded(['ann', 'bob', 'cem', 'eve', 'fay'], 3)
  const { council, sign } = scene
  council.carry = without('cem', 'fay')
  await council.reshare([...replaced, 'eve'])
  council.carry = without('cem')
  await council.reshare([...replaced, 'eve', 'fay'])
  assert.equal(await sign(['bob', 'eve']), 'signed')
  assert.match(await sign(['bob', 'eve', 'dia']), /member_absent/)
})

test('2 of 2 replace a member only with its help', slow, async () => {
  using scene = await founded(['ann', 'cem'])
  const { council, sign } = scene
  await assert.rejects(council.reshare(['ann', 'dia']), {
    fault: 'shares_too_few',
    message: /cem cannot/,
  })
  council.carry = without()
  await council.reshare(['ann', 'dia'])
  assert.equal(await sign(['cem']), 'signed')
})

test('an issuer of which too few shares are left is given up and replaced', slow, async () => {
  using scene = await founded()
  const { council, backUp } = scene
  council.carry = without()
  using authority = await council.openAuthority()
  await authority.createIssuer('root', rootSettings)
  const restore = await backUp('bob')
  await authority.createIssuer('europe', europe)
  await restore()
  council.carry = without('cem')
  await assert.rejects(council.reshare(replaced), { fault: 'shares_too_few' })
  council.member('bob').resume()
  await assert.rejects(council.reshare(replaced), { fault: 'key_lost' })
  await authority.distrust('europe-1')
  assert.deepEqual(
    authority.warnings.map(({ kind }) => kind),
    ['issuer-missing'],
  )
  await council.reshare(replaced)
  await council.propose(JSON.stringify({ kind: 'issuer', family: 'europe', settings: europe }))
  council.aheadMs = 2 * dayMs
  await authority.maintain()
  assert.equal(authority.issuers.active('europe')?.label, 'europe-2')
})

/** Issues a certificate under an issuer of six days, and returns its renewal. */
async function renewalAt(authority: CertificateAuthority) {
  using holder = MemoryKey.generate('ed25519')
  const { publicKey } = holder
  await authority.createIssuer('root', rootSettings)
  await authority.createIssuer('europe', { ...europe, lifetimeMs: 6 * dayMs })
  const issued = await authority.issue({
    profile: 'agent',
    subject: { commonName: 'lab' },
    capabilities: 1,
    publicKey,
  })
  assert.ok(issued.ok)
  const { serialNumber, encoded: renews } = issued.value.certificate
  const grounds = { renews, proof: await holder.sign(renewalStatement(renews, publicKey)) }
  return () => authority.renew(serialNumber, { publicKey, grounds })
}

test('a closed recovery renews nothing, and its approvals end', slow, async () => {
  using council = await Council.open()
  using authority = await council.openAuthority()
  const renew = await renewalAt(authority)
  const approving = () =>
    ['ann', 'bob', 'cem'].filter((name) =>
      JSON.stringify(council.member(name).parts.ledger.state.approvals).includes('recovery'),
    )
  await authority.recovery.open({ backMs: dayMs, forMs: dayMs })
  await authority.distrust('europe-1')
  assert.ok((await renew()).ok)
  assert.equal((await council.send('bob', 'cem', { kind: 'end-recovery' })).fault, 'not_founder')
  council.carry = without('cem')
  assert.equal(await authority.recovery.end(), 'cem did not confirm the end')
  await council.start('bob')
  assert.deepEqual(approving(), ['cem'])
  council.carry = without()
  await council.propose(
    JSON.stringify({ kind: 'recovery', sinceMs: 0, expiresMs: Date.now() + dayMs }),
  )
  assert.deepEqual(await renew(), { ok: false, fault: 'issuer_distrusted' })
  assert.equal(await authority.recovery.end(), undefined)
  assert.deepEqual(approving(), [])
})

test('members renew only the holder whose recovery they have approved', slow, async () => {
  using council = await Council.open()
  using authority = await council.openAuthority()
  const renew = await renewalAt(authority)
  council.aheadMs = 3 * dayMs
  const terms = { backMs: 10 * dayMs, forMs: dayMs }
  const other = await authority.recovery.open({ ...terms, subjects: ['CN=other'] })
  // The founder pretends that the approval is for all.
  const { register } = authority.parts
  await register.write(() => register.set('recovery', JSON.stringify(other)))
  await assert.rejects(renew(), /certificate_expired/)
  await register.write(() => register.set('recovery', ''))
  await authority.recovery.open({ ...terms, subjects: authority.recovery.lapsed(0) })
  assert.ok((await renew()).ok)
})

test('members renew within the grace period that they have approved', slow, async () => {
  using council = await Council.open()
  using authority = await council.openAuthority()
  const renew = await renewalAt(authority)
  await authority.recovery.allowGrace(3 * dayMs)
  council.aheadMs = 3 * dayMs
  assert.ok((await renew()).ok)
  await authority.recovery.end()
  // The founder pretends that it still holds.
  const { register } = authority.parts
  await register.write(() => register.set('grace', String(30 * dayMs)))
  await assert.rejects(renew(), /certificate_expired/)
})

test('members renew under a lapsed issuer only while they approve a recovery', slow, async () => {
  using council = await Council.open()
  using authority = await council.openAuthority()
  const renew = await renewalAt(authority)
  council.aheadMs = 40 * dayMs
  await authority.maintain()
  assert.deepEqual(authority.warnings, [])
  council.approving = ['bob']
  await authority.recovery.open({ backMs: 41 * dayMs, forMs: dayMs })
  assert.ok((await renew()).ok)
  const { id } = (await council.control('bob', 'threshold-status', {})).approved.at(-1)
  await council.control('bob', 'threshold-withdraw', { id })
  await assert.rejects(renew(), /bob: certificate_expired, cem: certificate_expired/)
})
