// Relays, honest and not, between two mailboxes: what they may do to mail, and what becomes of it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { concatBytes, silentLogger, utf8Encode } from '@myelin/base'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { sha256 } from '@myelin/crypto'
import { Refusal } from '@myelin/fabric'
import { MailWorld, type Resident } from '@myelin/fixtures/mail/mail-world'
import { verifyEvidence } from '@myelin/guard'
import { AgentKeys, createPeerRecord, MailKeys, type PeerRecord, sealMail } from '@myelin/identity'
import {
  decodeParcel,
  encodeParcel,
  type MailKeeper,
  MailRelay,
  type MailRelayParts,
  MemoryMailStore,
  PeerRecordStore,
  RecordSearch,
  type SealedPathParts,
  sealedPath,
  takeSealedMail,
  verifyReceipt,
} from '@myelin/mail'
import { patientMs, verifies } from '@myelin/testkit'
import * as fc from 'fast-check'
import { mailAgainMs, mailNeverMs } from '../../mail/src/mailbox/limits.ts'
import { givenMs } from '../../mail/src/relay/limits.ts'

verifies('R232')

const random = systemRandom
const dayMs = 24 * 3_600_000

/** Alice writes to Bob by way of keepers alone; what they let through comes to `deliver`. */
class RelayWorld extends MailWorld {
  readonly seen: string[] = []
  areStrangers = false
  readonly faults: (string | undefined)[] = []
  readonly #keys = new Map<Resident, { keys: MailKeys; record: PeerRecord }>()

  static async open(): Promise<RelayWorld> {
    const world = new RelayWorld()
    for (const resident of [world.alice, world.bob]) {
      const nowMs = world.clock.wallMs()
      const keys = await MailKeys.open(resident.keys, { store: memoryStore(), random }, nowMs)
      const staticKey = resident.keys.staticKey.publicKey
      const fields = { sequence: 1, nowMs, staticKey, keys: [keys.current] }
      world.#keys.set(resident, { keys, record: createPeerRecord(resident.keys, fields) })
    }
    world.bob.handlers.set('data', (given) => {
      world.seen.push(new TextDecoder().decode(given.mail.payload))
      given.end()
    })
    return world
  }

  recordOf(resident: Resident): PeerRecord {
    return this.#keys.get(resident)?.record as PeerRecord
  }

  /** The way from one to the other. */
  join(
    from: Resident,
    to: Resident,
    keepers: readonly MailKeeper[],
    options: Pick<SealedPathParts, 'receiptMs'> = {},
  ): void {
    from.mailbox.addPath(
      sealedPath({
        ...options,
        name: 'relay',
        signer: from.keys,
        clock: this.clock,
        random,
        keepers: { of: () => ({ open: keepers, reason: 'no relay' }) },
        recordOf: () => this.recordOf(to),
      }),
    )
  }

  async deliver(sealed: Uint8Array, to = this.bob): Promise<string | undefined> {
    const taken = await takeSealedMail(sealed, {
      self: to.keys.agent,
      keys: this.#keys.get(to)?.keys as MailKeys,
      clock: this.clock,
      mailbox: to.mailbox,
      authorizerOf: () => (this.areStrangers ? undefined : () => this.verdict),
    })
    this.faults.push(taken.ok ? undefined : taken.fault)
    return taken.ok ? undefined : taken.fault
  }

  relay(options: Partial<MailRelayParts> = {}): MailRelay {
    return new MailRelay({
      signer: AgentKeys.generate(random),
      clock: this.clock,
      logger: silentLogger,
      store: new MemoryMailStore(random),
      serves: () => true,
      isConnected: () => false,
      handOver: async (_to, sealed) => {
        const fault = await this.deliver(sealed)
        if (fault !== undefined) throw new Refusal(fault)
      },
      ...options,
    })
  }

  async sealed(text: string, ttlMs = 3_600_000, from = this.alice): Promise<Uint8Array> {
    const createdMs = this.clock.wallMs()
    const id = random.fill(new Uint8Array(16))
    const mail = { id, type: 'data', payload: utf8Encode(text), createdMs }
    const options = { signer: from.keys, record: this.recordOf(this.bob), random }
    return (await sealMail({ ...mail, expiresMs: createdMs + ttlMs }, options)) as Uint8Array
  }
}

const keeperOf = (relay: MailRelay, from: Resident, name = 'relay'): MailKeeper => ({
  name,
  async keep(_to, parcel) {
    const arrived = decodeParcel(encodeParcel(parcel))
    assert.ok(arrived.ok)
    return await relay.keep(from.keys.agent, arrived.value)
  },
})
const parcelOf = (sealed: Uint8Array) => ({
  priority: 'normal' as const,
  entries: [{ priority: 'normal' as const, sequence: 1, id: sha256(sealed).slice(0, 16) }],
  sealed,
})
const faultOf = (kept: Promise<unknown>) =>
  kept.then(
    () => 'kept',
    (error: Error) => error.message,
  )

test('a relay has it in writing that it keeps mail, and hands it over after a restart', async () => {
  const world = await RelayWorld.open()
  const { alice, bob, clock } = world
  const signer = AgentKeys.generate(random)
  const store = new MemoryMailStore(random)
  const before = world.relay({ signer, store })
  world.join(alice, bob, [keeperOf(before, alice)])
  const to = bob.keys.agent
  const sent = ['1', '2', '3'].map((text) =>
    alice.mailbox.send(to, 'data', utf8Encode(text), { receipt: 'stored' }),
  )
  const receipts = await Promise.all(sent)
  for (const receipt of receipts) {
    assert.equal(receipt?.signer, signer.agent)
    const { encoded } = receipt
    assert.ok(verifyReceipt(encoded, { keepers: [signer.agent], level: 'stored' }).ok)
    assert.equal(verifyReceipt(encoded).ok, false, 'only those who trust the relay take its word')
  }
  assert.deepEqual(world.seen, [])
  let isConnected = false
  const after = world.relay({ signer, store, isConnected: () => isConnected })
  assert.deepEqual(after.use, before.use)
  isConnected = true
  after.pump(to)
  await world.settle()
  assert.deepEqual(world.seen, ['1', '2', '3'])
  assert.deepEqual(after.use, { parcels: 0, bytes: 0 })
  await clock.advance(0)
})

test('a full relay keeps mail without a time to live for a year, while its sender is gone', async () => {
  const world = await RelayWorld.open()
  const { alice, bob, clock } = world
  let isConnected = false
  const relay = world.relay({ isConnected: () => isConnected, limits: { parcelsMax: 1 } })
  world.join(alice, bob, [keeperOf(relay, alice)])
  await alice.mailbox.send(bob.keys.agent, 'data', utf8Encode('tea'), {})
  alice.mailbox.stop(new Error('gone'))
  const [id, record] = [new Uint8Array(16), world.recordOf(bob)]
  await clock.advance(365 * dayMs)
  const times = { createdMs: clock.wallMs(), expiresMs: mailNeverMs }
  const more = { id, type: 'data', payload: id, ...times }
  const sealed = await sealMail(more, { signer: alice.keys, record, random })
  const refusal = await faultOf(relay.keep(alice.keys.agent, parcelOf(sealed as Uint8Array)))
  assert.equal(refusal, 'relay_full')
  isConnected = true
  relay.pump(bob.keys.agent)
  await world.settle()
  assert.deepEqual(world.seen, ['tea'])
})

test('a mail that a relay keeps is known by its key when it is sent again', async () => {
  const world = await RelayWorld.open()
  const { alice, bob } = world
  world.join(alice, bob, [keeperOf(world.relay(), alice)])
  const options = { receipt: 'stored', idempotencyKey: 'order 7' } as const
  const send = () => alice.mailbox.send(bob.keys.agent, 'data', utf8Encode('x'), options)
  const first = await send()
  const again = send().then((receipt) => receipt?.signer)
  assert.equal(await Promise.race([again, world.settle()]), first?.signer)
})

test('what a relay repeats, reorders and invents changes nothing', { tags: ['slow'] }, async () => {
  await fc.assert(
    fc.property(fc.iterator(fc.nat(), { minLength: Infinity }), async (numbers) => {
      const draw = (below: number) => (numbers.next().value as number) % below
      const world = await RelayWorld.open()
      const { alice, bob } = world
      const kept: Uint8Array[] = []
      const rogue = {
        name: 'rogue',
        keep: async (_to: string, { sealed }: { sealed: Uint8Array }) => {
          kept.push(sealed)
          return undefined
        },
      }
      world.join(alice, bob, [rogue])
      const texts = Array.from({ length: 12 }, (_, i) => `${i}`)
      for (const text of texts) {
        await alice.mailbox.send(bob.keys.agent, 'data', utf8Encode(text), { receipt: 'sent' })
        await world.settle()
      }
      for (let i = 0; i < 40; i += 1) {
        const sealed = kept[draw(kept.length)] as Uint8Array
        const at = draw(sealed.length)
        await world.deliver(draw(3) === 0 ? sealed.with(at, (sealed[at] as number) ^ 1) : sealed)
      }
      for (const sealed of kept) await world.deliver(sealed)
      await world.settle()
      assert.deepEqual(world.seen, texts)
    }),
    { numRuns: 10 },
  )
})

test('a relay that fails and is asked again holds no evidence against an honest sender', async () => {
  const world = await RelayWorld.open()
  const { alice, bob, clock } = world
  const relay = world.relay()
  const given: Uint8Array[] = []
  const forgetful: MailKeeper = {
    name: 'forgetful',
    async keep(to, parcel, signal) {
      given.push(parcel.sealed)
      const receipts = await keeperOf(relay, alice).keep(to, parcel, signal)
      if (given.length < 3) throw new Error('the answer was lost')
      return receipts
    },
  }
  world.join(alice, bob, [forgetful])
  const sent = alice.mailbox.send(bob.keys.agent, 'data', utf8Encode('x'), { receipt: 'stored' })
  // Signing takes turns of the real event loop, and more of them on a slow machine.
  for (let i = 0; i < patientMs(1000) && given.length < 3; i += 1) {
    await clock.advance(1000)
    await new Promise((resolve) => setImmediate(resolve))
  }
  assert.equal(given.length, 3)
  await sent
  const [one, other, third] = given as [Uint8Array, Uint8Array, Uint8Array]
  for (const [a, b] of [
    [one, other],
    [other, third],
  ] as const) {
    const judged = verifyEvidence({ kind: 'conflicting-messages', one: a, other: b })
    assert.deepEqual(judged, { ok: false, fault: 'evidence_no_conflict' })
  }
  assert.equal(relay.use.parcels, 1, 'the relay knows it again')
  assert.equal(relay.counts.repeated, 2)
})

test('mail that a relay drops goes to the next one, and to the same one again hours later', async () => {
  const world = await RelayWorld.open()
  const { alice, bob, clock } = world
  const dropped: string[] = []
  const dropping = (name: string): MailKeeper => ({
    name,
    keep: async () => {
      dropped.push(name)
      return undefined
    },
  })
  world.join(alice, bob, [dropping('first'), dropping('second')])
  const options = { receipt: 'sent', ttlMs: 2 * dayMs } as const
  await alice.mailbox.send(bob.keys.agent, 'data', utf8Encode('x'), options)
  assert.deepEqual(dropped, ['first'])
  await clock.advance(mailAgainMs)
  assert.deepEqual(dropped, ['first', 'second'])
  await clock.advance(givenMs - 2 * mailAgainMs)
  assert.equal(dropped.length, 2, 'whoever has it is not given it again for now')
  await clock.advance(3 * mailAgainMs)
  assert.deepEqual(dropped.slice(2), ['first', 'second'])
  world.way(alice, bob, 'direct')
  alice.mailbox.pathsChanged(bob.keys.agent)
  await world.settle()
  assert.deepEqual(world.seen, ['x'])
})

test('mail goes again to keepers that lose mail, as soon as its receipt is late', async () => {
  const world = await RelayWorld.open()
  const { alice, bob, clock } = world
  let given = 0
  const losing: MailKeeper = {
    name: 'mixes',
    keep: async (_to, { sealed }) => {
      given += 1
      if (given === 3) await world.deliver(sealed)
      return undefined
    },
  }
  world.join(alice, bob, [losing], { receiptMs: () => 5000 })
  await alice.mailbox.send(bob.keys.agent, 'data', utf8Encode('x'), { receipt: 'sent' })
  await clock.advance(4000)
  assert.equal(given, 1)
  await clock.advance(7000)
  assert.equal(given, 3)
  await world.settle()
  assert.deepEqual(world.seen, ['x'])
})

test('a relay that stands still makes room for the next one, and is asked last for a while', async () => {
  const world = await RelayWorld.open()
  const { alice, bob, clock } = world
  const asked: string[] = []
  const still: MailKeeper = {
    name: 'still',
    keep: () => {
      asked.push('still')
      return new Promise(() => {})
    },
  }
  const good: MailKeeper = {
    name: 'good',
    keep: async (_to, { sealed }) => {
      asked.push('good')
      await world.deliver(sealed)
      return undefined
    },
  }
  world.join(alice, bob, [still, good])
  for (const text of ['1', '2'])
    await alice.mailbox.send(bob.keys.agent, 'data', utf8Encode(text), { receipt: 'none' })
  await clock.advance(6000)
  assert.deepEqual(world.seen, ['1', '2'])
  asked.length = 0
  await alice.mailbox.send(bob.keys.agent, 'data', utf8Encode('3'), { receipt: 'none' })
  await clock.advance(0)
  await world.settle()
  assert.deepEqual([asked, world.seen.at(-1)], [['good'], '3'])
})

test('a relay keeps nothing that is forged, old, changed or brought by another', async () => {
  const world = await RelayWorld.open()
  const { alice, bob, clock } = world
  const relay = world.relay()
  const keep = (sealed: Uint8Array, from = alice) =>
    faultOf(relay.keep(from.keys.agent, parcelOf(sealed)))
  const sealed = await world.sealed('x')
  const other = world.resident()
  assert.equal(await keep(sealed, other), 'relay_mail_of_another')
  assert.equal(await keep(sealed.with(-1, (sealed.at(-1) as number) ^ 1)), 'envelope_signature')
  assert.equal(await keep(sealed.subarray(1)), 'envelope_fields')
  assert.equal(await keep(concatBytes(sealed, Uint8Array.of(0))), 'envelope_trailing')
  const old = await world.sealed('old', 1000)
  await clock.advance(1000)
  assert.equal(await keep(old), 'mail_expired')
  assert.deepEqual(relay.use.parcels, 0)
  assert.equal(await keep(sealed), 'kept')
  assert.equal(await keep(sealed), 'kept')
  assert.deepEqual([relay.use.parcels, relay.counts.repeated, relay.counts.refused], [1, 1, 5])
  assert.equal(await world.deliver(await world.sealed('x', 1000, bob), alice), 'mail_for_another')
})

test('floods end at the bounds of sender, recipient and relay, and what has expired makes room', async () => {
  const world = await RelayWorld.open()
  const { alice, clock } = world
  const { length } = await world.sealed('x')
  const limits = { senderBytesMax: 3 * length, recipientBytesMax: 5 * length, parcelsMax: 6 }
  const served = new Set([world.bob.keys.agent])
  const relay = world.relay({ limits, serves: (agent) => served.has(agent) })
  const send = async (from: Resident) => {
    const sealed = await world.sealed('x', 1000, from)
    return await faultOf(relay.keep(from.keys.agent, parcelOf(sealed)))
  }
  const outcomes = []
  for (let i = 0; i < 100; i += 1) outcomes.push(await send(alice))
  assert.deepEqual(outcomes.slice(0, 4), ['kept', 'kept', 'kept', 'relay_sender_quota'])
  assert.equal(outcomes.filter((outcome) => outcome === 'kept').length, 3)
  const other = world.resident()
  assert.deepEqual(
    [await send(other), await send(other), await send(other)],
    ['kept', 'kept', 'relay_recipient_quota'],
  )
  assert.deepEqual(relay.use, { parcels: 5, bytes: 5 * length })
  await clock.advance(1000)
  assert.equal(await send(alice), 'kept')
  assert.deepEqual(relay.use, { parcels: 1, bytes: length })
  served.clear()
  assert.equal(await send(other), 'relay_recipient_unknown')
})

test('a recipient without room gets mail later; one that refuses it gets it never again', async () => {
  const world = await RelayWorld.open()
  const { alice, bob, clock } = world
  const answers: (Error | undefined)[] = [new Error('mail_no_room'), undefined, new Refusal('x')]
  let attempts = 0
  const relay = world.relay({
    isConnected: () => true,
    handOver: async () => {
      const answer = answers[attempts]
      attempts += 1
      if (answer !== undefined) throw answer
    },
  })
  world.join(alice, bob, [keeperOf(relay, alice)])
  await alice.mailbox.send(bob.keys.agent, 'data', utf8Encode('1'), { receipt: 'stored' })
  await world.settle()
  assert.deepEqual([attempts, relay.use.parcels], [1, 1])
  await clock.advance(5_000)
  assert.deepEqual([attempts, relay.use.parcels, relay.counts.handedOver], [2, 0, 1])
  await alice.mailbox.send(bob.keys.agent, 'data', utf8Encode('2'), { receipt: 'stored' })
  await world.settle()
  assert.deepEqual([attempts, relay.use.parcels, relay.counts.unwanted], [3, 0, 1])
})

test('receipts come back by the same way, and cause no receipts of their own', async () => {
  const world = await RelayWorld.open()
  const { alice, bob } = world
  const carried: string[] = []
  const passing = (to: Resident): MailKeeper => ({
    name: 'passing',
    keep: async (_agent, { sealed }) => {
      carried.push(to === bob ? 'to bob' : 'to alice')
      queueMicrotask(() => void world.deliver(sealed, to))
      return undefined
    },
  })
  world.join(alice, bob, [passing(bob)])
  world.join(bob, alice, [passing(alice)])
  const read = alice.mailbox.send(bob.keys.agent, 'data', utf8Encode('x'), { receipt: 'read' })
  for (let i = 0; i < 20; i += 1) await world.settle()
  assert.equal((await read)?.signer, bob.keys.agent)
  assert.ok(carried.length <= 4, `${carried}`)
  const { outbox } = alice.mailbox.stats
  assert.deepEqual([outbox, bob.mailbox.stats.outbox], [[], []])
  assert.ok(world.faults.every((fault) => fault === undefined))
})

test('strangers who have found a relay get nothing into the mailbox, and no answer', async () => {
  const world = await RelayWorld.open()
  const { alice, bob } = world
  const kept: Uint8Array[] = []
  const keep = async (_to: string, { sealed }: { sealed: Uint8Array }) => {
    kept.push(sealed)
    return undefined
  }
  world.join(alice, bob, [{ name: 'relay', keep }])
  await alice.mailbox.send(bob.keys.agent, 'data', utf8Encode('x'), { receipt: 'sent' })
  world.areStrangers = true
  assert.equal(await world.deliver(kept[0] as Uint8Array), 'mail_stranger')
  const { accepted, refused, outbox } = bob.mailbox.stats
  assert.deepEqual([accepted, refused, outbox], [0, 0, []])
  world.areStrangers = false
  assert.equal(await world.deliver(kept[0] as Uint8Array), undefined)
})

test('a sender whose clock is slow keeps the records with which it encrypts mail', async () => {
  const world = await RelayWorld.open()
  const record = world.recordOf(world.bob)
  const store = new MemoryMailStore(random)
  const book = new PeerRecordStore(store, world.clock)
  book.learn(record)
  world.clock.skew(-600_000)
  assert.ok(book.get(record.agent))
  assert.ok(new PeerRecordStore(store, world.clock).get(record.agent), 'also after a restart')
})

test('a record from more than a day ahead is refused, and blocks no other', async () => {
  const { clock, bob } = await RelayWorld.open()
  const book = new PeerRecordStore(new MemoryMailStore(random), clock)
  const fields = { staticKey: bob.keys.staticKey.publicKey, lifetimeMs: dayMs }
  const ahead = (ms: number) =>
    createPeerRecord(bob.keys, { ...fields, sequence: ms, nowMs: clock.wallMs() + ms })
  assert.deepEqual([book.learn(ahead(dayMs + 1)), book.learn(ahead(dayMs))], [false, true])
})

test('the newest valid record of an agent is kept, and looked for only now and then', async () => {
  const { clock, bob } = await RelayWorld.open()
  const store = new MemoryMailStore(random)
  const book = new PeerRecordStore(store, clock)
  const staticKey = bob.keys.staticKey.publicKey
  const recordAt = (sequence: number, lifetimeMs = dayMs) =>
    createPeerRecord(bob.keys, { sequence, nowMs: clock.wallMs(), staticKey, lifetimeMs })
  const { agent } = bob.keys
  let asked = 0
  const answers = [undefined, utf8Encode('no record'), recordAt(7).encoded]
  const found: string[] = []
  const ask = async () => answers[asked++]
  const search = new RecordSearch({ book, clock, ask, found: (id) => void found.push(id) })
  for (let i = 0; i < 30; i += 1) {
    search.look(agent)
    await clock.advance(100)
  }
  assert.deepEqual([asked, found], [3, [agent]])
  assert.equal(book.learn(recordAt(6)), false, 'an older one changes nothing')
  assert.equal(book.learn(recordAt(8, 1000)), true)
  assert.equal(new PeerRecordStore(store, clock).get(agent)?.sequence, 8)
  await clock.advance(1000)
  assert.equal(book.get(agent), undefined)
  assert.equal(new PeerRecordStore(store, clock).get(agent), undefined)
  assert.equal(store.notes('record/').size, 0)
})
