// Any member issues and revokes once the register is replicated.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type CertificateAuthority, decodeEnrolmentToken } from '@myelin/authority'
import { hexEncode } from '@myelin/base'
import { MemoryKey } from '@myelin/identity'
import { encodeCertificateRequest, encodeName } from '@myelin/identity/x509'
import { verifies } from '@myelin/testkit'
import { europe } from './council.ts'
import { contentOf, inHex, issue, listed, names, ReplicaScene } from './replica-scene.ts'

verifies('R204')

const slow = { tags: ['slow'] }

async function tokenOf(at: CertificateAuthority): Promise<Uint8Array> {
  const grant = { profile: 'agent', subject: { commonName: 'lab' }, capabilities: 1 } as const
  const made = await at.tokens.create({ grant, url: 'https://127.0.0.1:1' })
  const token = decodeEnrolmentToken(made.ok ? made.value.text : '')
  assert.ok(token.ok)
  return token.value.secret
}

async function redeem(at: CertificateAuthority, secret: Uint8Array): Promise<string> {
  using key = MemoryKey.generate('ecdsa-p256')
  const request = await encodeCertificateRequest({ subject: encodeName({}) }, key)
  const issued = await at.tokens.redeem(secret, request)
  return issued.ok ? 'issued' : issued.fault
}

test(
  'a second member issues and revokes while the founder is gone, which then catches up',
  slow,
  async () => {
    const [opened, ann] = await ReplicaScene.found()
    using scene = opened
    const early = await issue(ann, 'early')
    const before = await contentOf(ann)
    assert.equal(await scene.replicate('ann'), true)
    scene.stop('ann')
    const bob = await scene.join('bob')
    assert.deepEqual(await contentOf(bob), before)
    const late = await issue(bob, 'late')
    assert.ok((await bob.revoke(early, 'keyCompromise')).ok)
    scene.stop('bob')
    const list = await ann.revoke(await ann.maintain().then(() => late))
    assert.deepEqual(listed(list.ok ? list.value : undefined), inHex(early, late))
    assert.equal(ann.certificate(early)?.reason, 'keyCompromise')
    assert.deepEqual(await contentOf(bob), await contentOf(ann))
    await bob.parts.outbox.deliver()
    const logged = (name: string) =>
      scene.events
        .get(name)
        ?.map((one) => `${one.kind} ${'serialNumber' in one && one.serialNumber}`)
    assert.ok(logged('ann')?.includes(`certificate-issued ${hexEncode(late)}`))
    assert.deepEqual(logged('bob'), logged('ann'))
  },
)

test('members that act at once share no number, and lose no revocation', slow, async () => {
  const [opened, ann] = await ReplicaScene.found()
  using scene = opened
  await scene.replicate('ann')
  const all = [ann, await scene.open('ann')]
  for (const name of names.slice(1)) all.push(await scene.join(name))
  const serials = await Promise.all(all.map((at, index) => issue(at, `lab-${index}`)))
  await Promise.all(all.map((at) => at.parts.register.catchUp()))
  const results = await Promise.all(
    all.map((at, index) => at.revoke(serials.at(index - 1) as Uint8Array)),
  )
  const lists = results.map((one) => (one.ok ? one.value : assert.fail(one.fault)))
  assert.equal(new Set(lists.map(({ number }) => number)).size, all.length)
  for (const [index, list] of lists.entries()) {
    assert.ok(listed(list).includes(hexEncode(serials.at(index - 1) as Uint8Array)))
    for (const later of lists.filter(({ number }) => number > list.number))
      assert.ok(listed(list).every((one) => listed(later).includes(one)))
  }
  for (const at of all) {
    assert.deepEqual(await contentOf(at), await contentOf(ann))
    assert.deepEqual(listed(at.lists.newest('europe-1')), inHex(...serials))
  }
})

test('a token of one member is redeemed at another, and only once', slow, async () => {
  const [opened, ann] = await ReplicaScene.found()
  using scene = opened
  await scene.replicate('ann')
  const bob = await scene.join('bob')
  scene.council.approving = ['cem', 'dia']
  const secret = await tokenOf(bob)
  assert.equal(await redeem(ann, secret), 'issued')
  assert.equal(await redeem(bob, secret), 'token_used')
  const contested = await tokenOf(bob)
  const outcomes = await Promise.all([ann, bob].map((at) => redeem(at, contested)))
  assert.deepEqual(outcomes.sort(), ['issued', 'token_used'])
})

test('of two members that create the same issuer at once, one does', slow, async () => {
  const [opened, ann] = await ReplicaScene.found()
  using scene = opened
  await scene.replicate('ann')
  const bob = await scene.join('bob')
  const outcomes = await Promise.allSettled([ann, bob].map((at) => at.createIssuer('asia', europe)))
  const codes = outcomes.map((one) => (one.status === 'rejected' ? one.reason.code : 'created'))
  assert.deepEqual(codes.sort(), ['AUTHORITY_BUSY', 'created'])
  await bob.maintain()
  await bob.distrust('europe-1')
  await ann.maintain()
  assert.equal(ann.issuers.active('europe')?.label, 'europe-2')
  assert.deepEqual(ann.bundles.newest(), bob.bundles.newest())
})

test(
  'the claim of another member holds until it expires, whatever its process id',
  slow,
  async () => {
    const [opened, ann] = await ReplicaScene.found()
    using scene = opened
    await scene.replicate('ann')
    const { register } = (await scene.join('bob')).parts
    const claim = `${Date.now() + 120_000} 0 claim start ${register.replicaId}`
    await register.write(() => register.set('claim asia-1', claim))
    await assert.rejects(ann.createIssuer('asia', europe), { code: 'AUTHORITY_BUSY' })
    scene.council.aheadMs = 120_000
    assert.equal((await ann.createIssuer('asia', europe)).label, 'asia-1')
  },
)

test('only the founder leads until the operator has approved the replication', slow, async () => {
  const [opened] = await ReplicaScene.found()
  using scene = opened
  const { council } = scene
  const endRecovery = async (to: string) =>
    (await council.send('bob', to, { kind: 'end-recovery' })).fault
  council.approving = ['cem']
  const { approved, needed } = await council.propose('{"kind":"replication"}')
  assert.deepEqual([approved.toSorted(), needed], [['ann', 'cem'], 4])
  assert.deepEqual([await endRecovery('cem'), await endRecovery('dia')], [undefined, 'not_founder'])
})

test('a new member takes over the approval, and makes a replica', slow, async () => {
  const [opened] = await ReplicaScene.found()
  using scene = opened
  await scene.replicate('ann')
  await scene.council.add('eve')
  const bob = await scene.join('bob')
  scene.stop('ann')
  await scene.council.reshare(['bob', 'cem', 'dia', 'eve'])
  assert.ok(scene.council.member('eve').parts.ledger.isReplicated)
  scene.stop('ann', 'bob')
  await issue(await scene.join('eve'), 'lab')
  await bob.parts.register.catchUp()
  assert.equal(bob.validCertificatesOf('lab').length, 1)
})

test(
  'too few members, or an unfit cluster, are refused, and the authority goes on',
  slow,
  async () => {
    const [small] = await ReplicaScene.found(names.slice(0, 3))
    using three = small
    await assert.rejects(three.replicate('ann'), /members_too_few: .*at least four.*has 3/)
    const [opened, ann] = await ReplicaScene.found()
    using scene = opened
    const { cluster } = scene.council
    await assert.rejects(scene.replicate('bob'), /register_elsewhere/)
    cluster.voters = cluster.voters.slice(0, 3)
    await assert.rejects(scene.replicate('ann'), /cluster_differs: .*dia is not in the cluster/)
    cluster.tolerates = 'crashes'
    await assert.rejects(scene.replicate('ann'), /cluster start bob cem dia --tolerates byzantine/)
    assert.ok((await ann.revoke(await issue(ann, 'lab'))).ok)
    assert.equal(cluster.values.size, 0)
  },
)
