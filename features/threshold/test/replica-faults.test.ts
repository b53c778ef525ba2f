// A replicated register with a cluster that fails, a faulty member, old folders and a long log.

import assert from 'node:assert/strict'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { type CertificateAuthority, renewRegister } from '@myelin/authority'
import { base64urlEncode } from '@myelin/base'
import { eventually, verifies } from '@myelin/testkit'
import { markRestored } from '../src/ledger.ts'
import { noQuorum, tooLarge } from './memory-cluster.ts'
import { contentOf, inHex, issue, listed, ReplicaScene } from './replica-scene.ts'

verifies('R204')

const slow = { tags: ['slow'] }

/** Fails one step of the cluster, counted from 1. Returns whether it was reached. */
function failAt({ council: { cluster } }: ReplicaScene, count: number): () => boolean {
  let steps = 0
  cluster.intercept = () => {
    steps += 1
    if (steps === count) throw noQuorum
  }
  return () => {
    cluster.intercept = () => {}
    return steps >= count
  }
}

function backUp({ parts: { register } }: CertificateAuthority, path: string): void {
  register.run('VACUUM INTO ?', path)
}

test(
  'a revocation that the cluster fails at any step is no success, and can be repeated',
  slow,
  async () => {
    const [opened, ann] = await ReplicaScene.found()
    using scene = opened
    await scene.replicate('ann')
    const bob = await scene.join('bob')
    const revoked: Uint8Array[] = []
    for (let count = 1, hasFailed = true; hasFailed; count += 1) {
      const serial = await issue(bob, `lab-${count}`)
      const end = failAt(scene, count)
      const outcome = await bob.revoke(serial).catch((error) => error.fault)
      hasFailed = end()
      assert.equal(outcome === 'cluster_unavailable', hasFailed)
      await ann.parts.register.catchUp()
      if (hasFailed) assert.ok((await ann.revoke(serial)).ok)
      revoked.push(serial)
      assert.deepEqual(listed(ann.lists.newest('europe-1')), inHex(...revoked))
      assert.deepEqual(await contentOf(bob), await contentOf(ann))
    }
    assert.ok(revoked.length > 10)
  },
)

test(
  'a move that fails at any step loses nothing, and the same command finishes it',
  slow,
  async () => {
    for (let count = 1, hasFailed = true; hasFailed; count += 1) {
      const [opened, ann] = await ReplicaScene.found()
      using scene = opened
      await ann.revoke(await issue(ann, 'lab'))
      const before = await contentOf(ann)
      const end = failAt(scene, count)
      const outcome = await scene.replicate('ann').catch((error) => error.fault)
      hasFailed = end()
      assert.equal(outcome, hasFailed ? 'cluster_unavailable' : true)
      await scene.replicate('ann')
      assert.deepEqual(
        [await contentOf(await scene.join('bob')), await contentOf(ann)],
        [before, before],
      )
    }
  },
)

test('a register that is refused stays with its founder', slow, async () => {
  const [opened, ann] = await ReplicaScene.found()
  using scene = opened
  scene.council.cluster.intercept = (step) => step === 'before' && Promise.reject(tooLarge)
  await assert.rejects(scene.replicate('ann'), /cluster_full/)
  assert.ok((await ann.revoke(await issue(ann, 'lab'))).ok)
  const { register } = ann.parts
  await register.write(() => register.run('UPDATE certificates SET not_after_ms = 1'))
  await assert.rejects(scene.replicate('ann'), /register_unfit/)
  assert.equal(register.isReplicated, false)
})

test(
  'replicas refuse what a faulty member takes back or forges, and one repairs the log',
  slow,
  async () => {
    const [opened, ann] = await ReplicaScene.found()
    using scene = opened
    const [stranger, other] = await ReplicaScene.found()
    using _ = stranger
    const { council } = scene
    const serial = await issue(ann, 'lab')
    await ann.revoke(serial)
    await scene.replicate('ann')
    const bob = await scene.join('bob')
    const change = (of: CertificateAuthority, table: string, edits: object = {}) => {
      const row = of.parts.register.get(`SELECT * FROM ${table} ORDER BY rowid DESC`)
      const { id: _id, ...cells } = { id: 0, ...row, ...edits }
      const written = Object.values(cells).map((cell: unknown) =>
        cell instanceof Uint8Array ? base64urlEncode(cell) : cell,
      )
      return [1, [table, ...written]]
    }
    const forgeries = [
      () => change(ann, 'certificates', { revoked_ms: null, reason: null }),
      () => change(ann, 'certificates', { reason: 'removeFromCRL' }),
      () => change(ann, 'certificates', { reason: 'superseded' }),
      () => change(ann, 'certificates', { revoked_ms: 1 }),
      () => change(ann, 'certificates', { revoked_ms: 2 ** 45 }),
      () => [1, ['certificates', base64urlEncode(serial)]],
      () => change(ann, 'issuers', { list_number: 0 }),
      () => [1, ['lists', 'europe-1', ann.lists.newest('europe-1')?.number]],
      () => change(ann, 'lists', { number: 2 ** 40 }),
      () => change(other, 'certificates'),
      () => change(other, 'issuers', { label: 'europe-2', generation: 2 }),
      () => [1, ['settings', 'grants', '{}']],
      () => [1, ['tokens', 'AA', 'never', '{}', null, null]],
      () => [1, ['events', 1, 1, '{}']],
      () => [2],
    ]
    const { authority } = council.charter
    for (const forge of forgeries) {
      const { head: after } = await council.control('dia', 'threshold-log-read', {
        authority,
        isLocal: false,
      })
      const block = JSON.stringify(forge())
      await council.control('dia', 'threshold-log-append', {
        authority,
        after,
        previous: after,
        block,
        isLast: true,
        overwrites: false,
      })
      await assert.rejects(bob.maintain(), /register_invalid/, block)
      await scene.replicate('ann', { overwrites: true })
      assert.deepEqual(await contentOf(bob), await contentOf(ann))
    }
    assert.deepEqual(
      listed(await bob.maintain().then(() => bob.lists.newest('europe-1'))),
      inHex(serial),
    )
  },
)

test(
  'a log that is altered, rolled back or lost is noticed, and no revocation goes',
  slow,
  async () => {
    const [opened, ann] = await ReplicaScene.found()
    using scene = opened
    const { values } = scene.council.cluster
    await scene.replicate('ann')
    const bob = await scene.join('bob')
    const earlier = new Map(values)
    const serial = await issue(ann, 'lab')
    await ann.revoke(serial)
    const { number = 0 } = ann.lists.newest('europe-1') ?? {}
    const [key, last] = [...values].at(-1) ?? assert.fail()
    values.set(key, { ...last, value: Buffer.concat([last.value, Buffer.from(' ')]) })
    await assert.rejects(bob.maintain(), /register_damaged/)
    for (const entry of earlier) values.set(...entry)
    await assert.rejects(ann.maintain(), /register_diverged/)
    values.clear()
    await assert.rejects(ann.maintain(), /register_missing/)
    await assert.rejects(scene.replicate('ann'), /register_missing/)
    await scene.replicate('bob', { overwrites: true })
    await assert.rejects(ann.maintain(), /register_invalid/)
    await scene.replicate('ann', { overwrites: true })
    await bob.maintain()
    assert.deepEqual(listed(bob.lists.newest('europe-1')), inHex(serial))
    assert.ok(Number(bob.lists.newest('europe-1')?.number) > number)
  },
)

test(
  'a restored replica catches up, and a folder from before the move signs nothing',
  slow,
  async () => {
    const [opened, ann] = await ReplicaScene.found()
    using scene = opened
    const serial = await issue(ann, 'lab')
    backUp(ann, scene.pathOf('unmoved'))
    await scene.replicate('ann')
    backUp(ann, scene.pathOf('restored'))
    await ann.revoke(serial)
    await renewRegister(scene.pathOf('restored'))
    assert.deepEqual(await contentOf(await scene.open('ann', 'restored')), await contentOf(ann))
    await assert.rejects(issue(await scene.open('ann', 'unmoved'), 'late'), /register_replicated/)
    await assert.rejects(scene.replicate('ann', { folder: 'unmoved' }), /register_replicated/)
    using older = new DatabaseSync(scene.pathOf('ann'))
    assert.throws(() => older.exec("INSERT INTO settings VALUES ('a', 'b')"), /replicated_register/)
  },
)

test('a restored member waits for all others, since any of them may have led', slow, async () => {
  const [opened] = await ReplicaScene.found()
  using scene = opened
  const { council } = scene
  await scene.replicate('ann')
  await markRestored(council.stores.get('dia') ?? assert.fail())
  await council.start('dia')
  const isRestored = async (...off: string[]) => {
    scene.stop(...off)
    await council.member('dia').catchUp()
    return council.member('dia').parts.ledger.state.isRestored
  }
  assert.deepEqual([await isRestored('ann'), await isRestored()], [true, false])
})

test(
  'snapshots bound the log, and a replica that was away gets all that matters',
  slow,
  async () => {
    const [opened, ann] = await ReplicaScene.found()
    using scene = opened
    const { values } = scene.council.cluster
    await scene.replicate('ann')
    const bob = await scene.join('bob')
    const { register } = ann.parts
    const serial = await issue(ann, 'lab')
    await ann.revoke(serial)
    await register.write(() => {
      for (const name of 'abcde') register.set(name, name.repeat(300_000))
    })
    for (let count = 0; count < 1100; count += 1)
      await register.write(() => register.set('count', `${count}`))
    assert.deepEqual(await contentOf(await scene.join('cem')), await contentOf(ann))
    for (let count = 0; count < 40; count += 1)
      await register.write(() => register.set('a', `${count}`.padEnd(300_000)))
    const bytes = () => values.values().reduce((sum, { value }) => sum + value.length, 0)
    await eventually(() => bytes() < 5_000_000 && values.size < 20)
    assert.deepEqual(await contentOf(bob), await contentOf(ann))
    await bob.parts.outbox.deliver()
    assert.equal(scene.events.get('bob')?.at(-1)?.kind, 'certificate-revoked')
  },
)
