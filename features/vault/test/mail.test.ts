// Copies that have no session become equal by mail, and send no more of it than they need.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DataKeys, MemoryVaultStore } from '@myelin/vault'
import { withoutValues } from '../src/batches/content.ts'
import { wantedMax } from '../src/limits.ts'
import type { StoredBatch } from '../src/ports.ts'
import { decodeLetter, decodePiece, encodeLetter } from '../src/sync/letter.ts'
import { encodeParcel } from '../src/sync/parcel.ts'
import { backupOf } from './copies.ts'
import { dayMs, PostOffice, type Resident } from './post-office.ts'

const slow = { tags: ['slow'] }
const entriesOf = ({ vault }: Resident) => vault.keys().map((key) => [key, vault.get(key)])

async function pair(seed?: string) {
  const office = new PostOffice(seed)
  const alice = office.founder
  await alice.vault.set('plan', 1)
  const bob = await office.join()
  await office.settle()
  return { office, alice, bob }
}

function parcelOf({ vaultId, clock }: PostOffice, more = {}) {
  return encodeParcel({
    vault: vaultId,
    wallMs: clock.wallMs(),
    epoch: 1,
    forkDepth: 0,
    gapsNumber: 0,
    gaps: undefined,
    isInOrder: true,
    heads: [],
    keys: [],
    batches: [],
    ...more,
  })
}

test('agents that never run at the same time join, write, revoke and converge', async () => {
  const office = new PostOffice()
  const alice = office.founder
  await alice.vault.set('plan', 1)
  const [bob, cem] = [await office.join(), await office.join()]
  for (const one of [alice, bob, cem]) await office.stop(one)
  await office.inTurn(alice, bob, cem)
  assert.deepEqual([bob.vault.get('plan'), cem.vault.lack], [1, undefined])
  office.start(bob)
  await bob.vault.set('of bob', 2)
  await office.stop(bob)
  office.start(alice)
  await office.deliver()
  await alice.vault.permit(cem.id, [])
  await alice.vault.set('secret', 3)
  await office.stop(alice)
  await office.inTurn(bob, cem, alice, bob, cem, alice, bob, cem)
  assert.deepEqual(entriesOf(bob), entriesOf(alice))
  assert.deepEqual(bob.vault.keys(), ['of bob', 'plan', 'secret'])
  assert.deepEqual([cem.vault.get('secret'), cem.dataKeys.epoch], [undefined, 1])
  assert.equal(cem.vault.may(cem.id, 'read'), false)
})

test('a revoked member gets no answer, and equal copies are silent', async () => {
  const { office, alice, bob } = await pair()
  const { length } = office.posted
  await office.settle(4, dayMs / 4)
  assert.equal(office.posted.length, length)
  await alice.vault.permit(bob.id, [])
  await office.deliver(0)
  office.waiting = []
  const dismissed = office.posted.length
  await alice.vault.set('secret', 1)
  office.waiting.push(...office.posted.filter(({ to }) => to === alice.id))
  await office.settle()
  assert.equal(office.bytesFor(bob, dismissed), 0)
})

test('members go on without their founder', async () => {
  const { office, alice, bob } = await pair()
  const cem = await office.join()
  await office.settle()
  await office.stop(alice)
  await bob.vault.set('of bob', 1)
  await office.settle()
  assert.equal(cem.vault.get('of bob'), 1)
})

test('a vault much larger than a mail arrives in small mails, across restarts', slow, async () => {
  const office = new PostOffice()
  const alice = office.founder
  for (let i = 0; i < 24; i += 1) await alice.vault.set(`big/${i}`, new Uint8Array(500_000).fill(i))
  const bob = await office.join()
  await office.deliver()
  await office.deliver()
  assert.ok(office.bytesFor(bob) < 9_500_000, 'only a window is on its way')
  // Bob stops in the middle of a letter.
  const later = office.waiting.splice(20)
  await office.deliver(0)
  await office.stop(bob)
  office.start(bob)
  assert.equal(bob.vault.lack, 'content')
  assert.equal((bob.vault.get('big/0') as Uint8Array).length, 500_000)
  assert.throws(() => bob.vault.get('big/23'), /has not got its content yet/)
  assert.throws(() => bob.vault.keys(), { code: 'VAULT_UNKNOWN' })
  office.waiting.push(...later)
  await office.settle()
  assert.deepEqual([bob.vault.keys().length, bob.vault.lack], [24, undefined])
  assert.ok(office.bytesFor(bob) < 12_500_000, 'nothing is sent twice')
  assert.ok(office.posted.every(({ bytes }) => bytes.length < 48 * 1024))
})

test(
  'a member that is away for a month gets few mails, and the rest on its return',
  slow,
  async () => {
    const { office, alice, bob } = await pair()
    await office.stop(bob)
    for (let i = 0; i < 360; i += 1) {
      await alice.vault.add('count')
      await office.clock.advance(dayMs / 12)
    }
    assert.ok(office.waiting.length < 160, `${office.waiting.length} mails`)
    // All but the last have expired.
    office.waiting = office.waiting.slice(-1)
    office.start(bob)
    await office.settle()
    assert.equal(bob.vault.get('count'), 360)
  },
)

test('a last letter that is lost is sent again after a reminder', async () => {
  const { office, alice, bob } = await pair()
  await alice.vault.set('plan', 2)
  await office.deliver()
  office.waiting = []
  await office.stop(alice, { isKilled: true })
  office.start(alice)
  await office.settle(8, 150_000)
  assert.equal(bob.vault.get('plan'), 2)
})

test('a copy that was restored, or forgotten and joined again, is filled again', async () => {
  const { office, alice, bob } = await pair()
  const backup = backupOf(bob.store)
  await bob.vault.set('of bob', 1)
  await alice.vault.permit((await office.join()).id, [])
  await alice.vault.set('after', 1)
  await office.settle()
  for (const store of [backup, new MemoryVaultStore()]) {
    await office.stop(bob)
    office.start(
      Object.assign(bob, { store, dataKeys: new DataKeys(bob.dataKeys.entries().slice(0, 1)) }),
    )
    await office.settle()
    assert.deepEqual(entriesOf(bob), entriesOf(alice))
  }
})

test('a restored copy asks for a fresh letter, although an old one is waiting', async () => {
  const { office, alice, bob } = await pair()
  await office.stop(bob)
  await alice.vault.set('plan', 2)
  await office.settle(1, 60_000)
  const restoredMs = office.clock.wallMs()
  const written: boolean[] = []
  const caughtUp = (_member: unknown, writtenMs = 0) => void written.push(writtenMs >= restoredMs)
  office.start(bob, { progress: { isHeld: true, withholdsFrom: () => false, caughtUp } })
  await office.settle()
  assert.deepEqual(written, [false, true])
})

test('a forked log becomes equal', async () => {
  const { office, alice, bob } = await pair()
  await bob.vault.set('first', 1)
  const backup = backupOf(bob.store)
  await bob.vault.set('lost', 1)
  await office.settle()
  await office.stop(bob)
  office.start(Object.assign(bob, { store: backup }))
  await bob.vault.set('again', 1)
  await office.settle(12)
  assert.deepEqual(alice.vault.keys(), ['again', 'first', 'lost', 'plan'])
  assert.deepEqual(entriesOf(bob), entriesOf(alice))
})

test('a cleaned vault fills a new copy', async () => {
  const { office, alice, bob } = await pair()
  for (let i = 0; i < 12; i += 1) await alice.vault.set(`key/${i % 3}`, new Uint8Array(20_000))
  await office.settle(4, 60_000)
  await alice.vault.clean(1000)
  assert.ok(alice.vault.replica.gaps.number > 0)
  await office.stop(bob)
  const cem = await office.join()
  await office.settle()
  assert.deepEqual(entriesOf(cem), entriesOf(alice))
})

test('values that a member has left out come from another one', async () => {
  const { office, alice, bob } = await pair()
  await alice.vault.set('plan', 2)
  const batch = alice.store.batch(alice.store.size) as StoredBatch
  const batches = [{ ...batch, content: withoutValues(batch.content) }]
  await bob.exchange.hear(alice.id, parcelOf(office, { batches, isInOrder: false }))
  assert.throws(() => bob.vault.get('plan'), /lacks the values/)
  // The letter with the whole batch is lost.
  await office.clock.advance(1000)
  office.waiting = office.waiting.filter(({ to }) => to === alice.id)
  await office.settle()
  assert.equal(bob.vault.get('plan'), 2)
})

test('no mail leaves while a session does the job, nor for strangers without a path', async () => {
  const office = new PostOffice()
  office.hasPaths = false
  const [bob, cem] = [await office.join(), await office.join()]
  for (const one of [bob, cem]) await office.connect(one, office.founder)
  await bob.vault.set('plan', 1)
  await office.settle(4, 3_600_000)
  assert.deepEqual([cem.vault.get('plan'), office.posted], [1, []])
})

test('a member that claims again and again to have nothing gets few repeats', slow, async () => {
  const { office, alice, bob } = await pair()
  await alice.vault.set('big', new Uint8Array(300_000))
  await office.settle()
  await office.stop(bob)
  const { length } = office.posted
  const none = { count: 0, place: 0 }
  for (let i = 0; i < 300; i += 1) {
    const lie = { wantsAnswer: true, isFirst: true, mark: none, echo: none, follows: 0 }
    const wanted = alice.vault.replica.logs.heads()
    const [mail] = encodeLetter(office.vaultId, { ...lie, wanted, parcel: parcelOf(office) })
    await alice.exchange.hear(bob.id, mail as Uint8Array)
    await office.clock.advance(10_000)
  }
  assert.ok(office.bytesFor(bob, length) < 8 * 320_000, `${office.bytesFor(bob, length)} bytes`)
})

test('a bare parcel, as a member with 0.4.0 posts it, is taken', async () => {
  const { office, alice, bob } = await pair()
  await alice.vault.set('plan', 2)
  await office.clock.advance(60_000)
  for (const { bytes } of office.waiting.splice(0)) {
    const letter = decodeLetter(decodePiece(bytes)?.part as Uint8Array)
    await bob.exchange.hear(alice.id, letter?.parcel as Uint8Array)
  }
  assert.equal(bob.vault.get('plan'), 2)
})

test('after an upgrade, a copy writes once to the members that it has met', async (t) => {
  const { office, alice, bob } = await pair()
  const record = bob.store.record.bind(bob.store)
  const sentAtStart = async () => {
    const { length } = office.posted
    office.start(bob)
    t.mock.restoreAll()
    await office.settle()
    await office.stop(bob)
    return office.bytesFor(alice, length)
  }
  await office.stop(bob)
  t.mock.method(bob.store, 'record', (name: string) =>
    name === 'format-announced' ? undefined : record(name),
  )
  assert.ok((await sentAtStart()) > 0)
  assert.equal(await sentAtStart(), 0)
})

for (const seed of ['a', 'b', 'c'])
  test(`three members converge over lost, late and repeated mail (${seed})`, slow, async () => {
    const { office, alice, bob } = await pair(seed)
    const all = [alice, bob, await office.join()]
    await office.settle()
    const { random } = office
    let count = 0
    for (let step = 0; step < 120; step += 1) {
      const one = random.pick(all)
      if (!one.isUp) office.start(one)
      else if (random.chance(0.3)) await office.stop(one, { isKilled: random.chance(0.5) })
      else {
        await one.vault.set(`key/${step % 7}`, new Uint8Array(random.chance(0.1) ? 90_000 : step))
        await one.vault.add('count')
        count += 1
      }
      if (step === 60) await alice.vault.permit((await office.join(['read'])).id, [])
      office.waiting = office.waiting.filter(() => !random.chance(0.15))
      if (random.chance(0.3)) office.waiting.push(random.pick(office.posted))
      if (random.chance(0.2)) office.waiting.reverse()
      await office.deliver(random.pick([100, 1000, 60_000]))
    }
    for (const one of all) if (!one.isUp) office.start(one)
    await office.settle(40, dayMs / 8)
    for (const one of all) {
      assert.deepEqual([one.vault.get('count'), one.vault.lack], [count, undefined])
      assert.deepEqual([entriesOf(one), one.exchange.suspects()], [entriesOf(alice), []])
    }
    const { length } = office.posted
    await office.settle(8, dayMs / 4)
    const ids = all.map(({ id }) => id)
    const isAmong = ({ from, to }: (typeof office.posted)[0]) =>
      ids.includes(from) && ids.includes(to)
    assert.equal(office.posted.slice(length).filter(isAmong).length, 0)
  })

/** Bob gets the last change of Alice without its value, and the letter that has it is lost. */
async function leaveOut({ office, alice, bob }: Awaited<ReturnType<typeof pair>>, by: Resident) {
  await alice.vault.set('plan', 2)
  const batch = alice.store.batch(alice.store.size) as StoredBatch
  const batches = [{ ...batch, content: withoutValues(batch.content) }]
  await bob.exchange.hear(by.id, parcelOf(office, { batches, isInOrder: false }))
  await office.clock.advance(1000)
  office.waiting = office.waiting.filter(({ to }) => to === alice.id)
  assert.equal(bob.vault.lack, 'values')
}

test('values that a liar gives nobody do not crowd out those that others have', slow, async () => {
  const scene = await pair()
  const { office, bob } = scene
  const liar = await office.join()
  await office.settle()
  await office.stop(liar)
  const from = liar.store.size + 1
  for (let i = 0; i < wantedMax; i += 1) await liar.vault.set(`empty/${i}`, i)
  const batches = Array.from({ length: wantedMax }, (_, i) => {
    const batch = liar.store.batch(from + i) as StoredBatch
    return { ...batch, content: withoutValues(batch.content) }
  })
  await bob.exchange.hear(liar.id, parcelOf(office, { batches, isInOrder: false }))
  await office.settle(8, 60_000)
  await leaveOut(scene, liar)
  await office.settle(8, 60_000)
  assert.equal(bob.vault.get('plan'), 2)
})

test('a peer whose comparison never ends does not stop the questions by mail', async () => {
  const scene = await pair()
  const { office, bob } = scene
  const liar = await office.join()
  await office.settle()
  await office.stop(liar)
  liar.exchange = { receive: () => new Promise(() => {}), hear: async () => {} } as never
  void office.connect(bob, liar)
  await leaveOut(scene, liar)
  await office.settle(8, 60_000)
  assert.equal(bob.vault.get('plan'), 2)
})
