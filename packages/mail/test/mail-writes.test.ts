// A receipt says "stored" only for mail that is in the store, whichever change of the store throws.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { MailWorld, type Resident } from '@myelin/fixtures/mail/mail-world'
import { mailReceiptsTypeName } from '@myelin/wire'
import { mailRefusalsMax } from '../../mail/src/mailbox/limits.ts'
import type { MailJournal } from '../../mail/src/mailbox/mail-journal.ts'
import { MemoryMailStore } from '../../mail/src/mailbox/memory-store.ts'
import type { Mail } from '../../mail/src/mailbox/ports.ts'
import { openReceipts } from '../../mail/src/mailbox/receipts.ts'

const all = { messagesMax: 10_000, bytesMax: 2 ** 30 }
const kilobyte = new Uint8Array(1000)

/** Keeps nothing, and throws at the write with this number. */
function journalFailingAt(failing: number) {
  const watchers: ((error: Error) => void)[] = []
  const journal = {
    epoch: new Uint8Array(8),
    writes: 0,
    watchers,
    takeEntries: () => [],
    write: () => {
      journal.writes += 1
      if (journal.writes === failing) throw new Error('the database is closed')
    },
    isWritten: () => true,
    settled: async () => {},
    watchFailure: (failed: (error: Error) => void) => void watchers.push(failed),
  }
  return journal satisfies MailJournal
}

function mailOf({ clock }: MailWorld, sequence: number, more: Partial<Mail> = {}): Mail {
  const id = new Uint8Array(16).fill(sequence)
  const times = { createdMs: clock.wallMs(), expiresMs: clock.wallMs() + 60_000 }
  const usual = { type: 'data', priority: 'normal', receipt: 'stored', isKeyed: false } as const
  return { ...usual, ...times, id, sequence, payload: Uint8Array.of(sequence), ...more }
}

/** Resolves to the levels of the receipts. Only the type `data` is permitted. */
async function bring({ alice }: MailWorld, to: Resident, mails: readonly Mail[], floor = 1) {
  const ends = { from: alice.keys.agent, to: to.keys.agent, epoch: alice.store.epoch }
  const batch = { ...ends, floors: [floor, floor, floor, floor], mails }
  const judge = (type: string) => (type === 'data' ? 'none' : 'forbidden')
  const receipts = openReceipts(await to.mailbox.take(batch, judge))
  assert.ok(receipts.ok)
  return receipts.value.entries.map(({ level }) => level)
}

const inboxOf = ({ store }: Resident) => store.history(0, all).map(({ sequence }) => sequence)

test('whichever write throws, the repeated mail enters the inbox once and in order', async () => {
  for (let failing = 1; ; failing += 1) {
    const world = new MailWorld()
    const journal = journalFailingAt(failing)
    const bob = world.resident({}, new MemoryMailStore(systemRandom, 100, journal))
    const steps = [
      [mailOf(world, 3), 1, 'stored'],
      [mailOf(world, 1, { isKeyed: true }), 1, 'stored'],
      [mailOf(world, 4, { type: 'other' }), 1, 'failed'],
      [mailOf(world, 2), 1, 'stored'],
      [mailOf(world, 6, { isKeyed: true }), 1, 'stored'],
      [mailOf(world, 7), 7, 'stored'],
    ] as const
    for (const [mail, floor, level] of steps) {
      const once = () => bring(world, bob, [mail], floor)
      assert.deepEqual(await once().catch(once), [level], `write ${failing}`)
    }
    assert.deepEqual(inboxOf(bob), [1, 2, 3, 6, 7], `write ${failing}`)
    if (journal.writes < failing) return
  }
})

test('a refused mail that waits for its turn stays refused, however many refusals follow', async () => {
  const world = new MailWorld()
  const refused = (sequence: number) => mailOf(world, sequence, { type: 'other' })
  await bring(world, world.bob, [refused(5000)])
  await bring(
    world,
    world.bob,
    Array.from({ length: mailRefusalsMax }, (_, i) => refused(i + 1)),
  )
  await bring(world, world.bob, [mailOf(world, 5001)], 5001)
  assert.deepEqual(inboxOf(world.bob), [5001])
})

test('mail that waits for its turn has a part of the room of its sender, also after a restart', async () => {
  for (const type of ['data', mailReceiptsTypeName]) {
    const world = new MailWorld()
    const options = { inboxBytesMax: 8000 }
    const large = (sequence: number) => mailOf(world, sequence, { type, payload: kilobyte })
    const before = world.resident(options)
    const levels = await bring(world, before, [2, 3, 4].map(large))
    assert.deepEqual(levels, ['stored', 'stored', 'failed'], type)
    const bob = world.resident(options, before.store, before.keys)
    assert.deepEqual(await bring(world, bob, [large(4)]), ['failed'], type)
    // The mail that the others wait for has room, and gives theirs back.
    const missing = mailOf(world, 1, { payload: new Uint8Array(type === 'data' ? 1000 : 3000) })
    assert.deepEqual(await bring(world, bob, [missing, large(5)]), ['stored', 'stored'], type)
  }
})

test('mail that waits for its turn never keeps out the mail before it', async () => {
  const world = new MailWorld()
  const bob = world.resident({ inboxBytesMax: 8000 })
  await bring(world, bob, [mailOf(world, 2, { payload: kilobyte })])
  await bring(world, bob, [mailOf(world, 1, { payload: new Uint8Array(4000) })])
  assert.deepEqual(inboxOf(bob), [1, 2])
})

test('of a mail that claims to be given up, only the number waits', async () => {
  const world = new MailWorld()
  await bring(world, world.bob, [mailOf(world, 2, { type: '', payload: kilobyte })])
  const [note = ''] = world.bob.store.notes('held/').values()
  assert.ok(note.length > 0 && note.length < kilobyte.length)
})

test('a reader gets the error of a store that has failed for good', async () => {
  const journal = journalFailingAt(0)
  const bob = new MailWorld().resident({}, new MemoryMailStore(systemRandom, 100, journal))
  const waiting = bob.mailbox.reader().next()
  for (const tell of journal.watchers) tell(new Error('the database is gone'))
  await assert.rejects(waiting, /the database is gone/)
})

test('notes that cannot be read are kept aside, and mail goes on', async () => {
  const world = new MailWorld()
  const store = new MemoryMailStore(systemRandom)
  const { agent } = world.alice.keys
  const bad = {
    'sent/a/1': '{',
    'sent/a/2': 'null',
    [`way/${agent}/soon/1`]: 'mix',
    'lane/a/b/0': 'x',
  }
  for (const [key, text] of Object.entries(bad)) store.note(key, text)
  const bob = world.resident({}, store)
  assert.deepEqual(
    Object.fromEntries([...store.notes('aside/')].map(([key, text]) => [key.slice(6), text])),
    bad,
  )
  assert.deepEqual(await bring(world, bob, [mailOf(world, 1)]), ['stored'])
})
