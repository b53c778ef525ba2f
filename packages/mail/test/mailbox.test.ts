import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MailWorld } from '@myelin/fixtures/mail/mail-world'
import { verifies } from '@myelin/testkit'
import { encodeMailBatch } from '../../mail/src/mailbox/mail-codec.ts'
import type { GivenMail } from '../../mail/src/mailbox/mail-dispatcher.ts'
import { entryOf, signReceipts } from '../../mail/src/mailbox/receipts.ts'

verifies('R090', 'R091', 'R230', 'R231', 'R232')

const bytes = (text: string) => new TextEncoder().encode(text)
const text = ({ mail }: GivenMail) => new TextDecoder().decode(mail.payload)
const outcomeOf = (sent: Promise<unknown>) =>
  sent.then(
    (receipt) => (receipt as { level: string } | undefined)?.level,
    (error: { code?: string; message: string }) => error.code ?? error.message,
  )

test('an answer that is lost brings the mail again, and it is handled once', async () => {
  const world = new MailWorld()
  const { alice, bob, clock } = world
  const way = world.way(alice, bob)
  const seen: string[] = []
  bob.handlers.set('data', (given) => {
    seen.push(text(given))
    given.end()
  })
  way.mishaps.push('lost', 'unanswered', 'unanswered')
  const sent = ['1', '2', '3'].map((name) =>
    outcomeOf(alice.mailbox.send(bob.keys.agent, 'data', bytes(name), { receipt: 'stored' })),
  )
  await clock.advance(60_000)
  assert.deepEqual(await Promise.all(sent), ['stored', 'stored', 'stored'])
  assert.deepEqual([seen, bob.mailbox.stats.duplicates > 0], [['1', '2', '3'], true])
})

test('mail takes the best path that is open, and goes back to a better one with all that is not confirmed', async () => {
  const world = new MailWorld()
  const { alice, bob, clock } = world
  const direct = world.way(alice, bob, 'direct', false)
  const carried: number[] = []
  // It keeps what it is given, for ever.
  alice.mailbox.addPath({
    name: 'relay',
    reaches: () => ({ isOpen: true, reason: 'a relay is there' }),
    carry: async ({ mails }) => {
      carried.push(...mails.map(({ sequence }) => sequence))
      return undefined
    },
  })
  const to = bob.keys.agent
  const { path, reason, paths } = alice.mailbox.explain(to)
  assert.deepEqual(
    [path, reason],
    ['relay', 'it is the best open path; the reasons against direct are listed'],
  )
  assert.deepEqual(paths[0], { name: 'direct', isOpen: false, reason: 'closed' })
  const sent = outcomeOf(alice.mailbox.send(to, 'data', bytes('x'), { receipt: 'stored' }))
  await world.settle()
  assert.deepEqual(carried, [1])
  direct.isOpen = true
  assert.equal(alice.mailbox.explain(to).path, 'direct')
  assert.equal(await sent, 'stored')
  assert.deepEqual([carried, bob.mailbox.stats.accepted], [[1], 1])
  // Who asks for one path gets that one or none.
  direct.isOpen = false
  const waiting = alice.mailbox.send(to, 'data', bytes('y'), { receipt: 'stored', path: 'direct' })
  await clock.advance(100_000)
  assert.deepEqual(carried, [1])
  direct.isOpen = true
  assert.equal(await outcomeOf(waiting), 'stored')
})

test('mails that ask for two paths in turn leave once each', async () => {
  const world = new MailWorld()
  const { alice, bob } = world
  const carried: string[] = []
  for (const name of ['relay', 'bundle'] as const)
    alice.mailbox.addPath({
      name,
      reaches: () => ({ isOpen: true, reason: 'it keeps what it is given' }),
      carry: async ({ mails }) => {
        carried.push(...mails.map(({ sequence }) => `${name} ${sequence}`))
        if (carried.length > 20) throw new Error('the same mails leave again and again')
        return undefined
      },
    })
  for (const path of ['relay', 'bundle', 'relay', 'bundle'] as const)
    await alice.mailbox.send(bob.keys.agent, 'data', bytes(path), { receipt: 'none', path })
  await world.settle()
  assert.deepEqual(carried, ['relay 1', 'bundle 2', 'relay 3', 'bundle 4'])
})

test('a handler that throws or hangs affects its mail alone; the mail comes again, then is a dead letter', async () => {
  const world = new MailWorld({ handlerMs: 1000, attemptsMax: 3, handlersMax: 2 })
  const { alice, bob, clock } = world
  world.way(alice, bob)
  world.way(bob, alice)
  const seen: string[] = []
  bob.handlers.set('data', (given) => {
    const name = text(given)
    seen.push(name)
    if (name === 'fails') given.end('handler-failed')
    else if (name !== 'hangs') given.end()
  })
  const names = ['fails', 'a', 'hangs', 'b', 'c']
  const sent = names.map((name) =>
    outcomeOf(alice.mailbox.send(bob.keys.agent, 'data', bytes(name), { receipt: 'read' })),
  )
  await world.settle()
  assert.deepEqual(seen, names)
  await clock.advance(1_000_000)
  const failed = 'FABRIC_MAIL_FAILED'
  assert.deepEqual(await Promise.all(sent), [failed, 'read', failed, 'read', 'read'])
  const times = (name: string) => seen.filter((other) => other === name).length
  assert.deepEqual(names.map(times), [3, 1, 3, 1, 1])
  const letters = bob.mailbox.deadLetters()
  assert.deepEqual(letters.map(({ reason }) => reason).sort(), [
    'handler-failed',
    'handler-timeout',
  ])
  // The mend is in, and the letter gets another chance.
  const letter = letters.find(({ reason }) => reason === 'handler-failed')
  bob.handlers.set('data', (given) => {
    seen.push(`mended ${text(given)}`)
    given.end()
  })
  assert.equal(await bob.mailbox.revive(letter?.number ?? 0), true)
  assert.deepEqual([seen.at(-1), bob.mailbox.stats.deadLetters], ['mended fails', 1])
})

test('mail that expires on its way is told to its sender, and holds up nothing behind it', async () => {
  const world = new MailWorld()
  const { alice, bob, clock } = world
  const way = world.way(alice, bob, 'direct', false)
  const send = (name: string, ttlMs: number) =>
    outcomeOf(alice.mailbox.send(bob.keys.agent, 'data', bytes(name), { receipt: 'stored', ttlMs }))
  const sent = [send('1', 1e6), send('2', 5000), send('3', 1e6)]
  await clock.advance(50_000)
  assert.equal(await sent[1], 'FABRIC_DELIVERY_TIMEOUT')
  way.isOpen = true
  assert.deepEqual(await Promise.all(sent), ['stored', 'FABRIC_DELIVERY_TIMEOUT', 'stored'])
  assert.equal(bob.mailbox.stats.accepted, 2)
  assert.deepEqual(alice.mailbox.stats.outbox, [])
  assert.equal(alice.mailbox.deadLetters()[0]?.side, 'out')
})

test('mail that its recipient can never take goes back at once, and the rest travels in what it takes', async () => {
  const world = new MailWorld({ inboxBytesMax: 40_000 })
  const { alice, bob } = world
  const way = world.way(alice, bob, 'direct', false)
  way.batchBytesMax = 65_536
  const send = (length: number) =>
    outcomeOf(
      alice.mailbox.send(bob.keys.agent, 'data', new Uint8Array(length), { receipt: 'stored' }),
    )
  const sent = [70_000, 9000, 30_000, 70_000, 10].map(send)
  await world.settle()
  way.isOpen = true
  await world.settle()
  assert.deepEqual(await Promise.all(sent), [
    'FABRIC_MAIL_FAILED',
    'stored',
    'FABRIC_MAIL_FAILED',
    'FABRIC_MAIL_FAILED',
    'stored',
  ])
  for (const batch of way.carried) assert.ok(encodeMailBatch(batch).length <= 65_536)
  const reasons = alice.mailbox.deadLetters().map(({ reason }) => reason)
  assert.match(reasons.join(), /at most 65536.*payload-invalid|payload-invalid.*at most 65536/)
})

test('a mail with a budget of retries is given up when that is spent, and one that is called off at once', async () => {
  const world = new MailWorld()
  const { alice, bob, clock } = world
  world.way(alice, bob, 'direct', false)
  const to = bob.keys.agent
  const spent = outcomeOf(alice.mailbox.send(to, 'data', bytes('1'), { retries: 2 }))
  const control = new AbortController()
  const { signal } = control
  const aborted = outcomeOf(alice.mailbox.send(to, 'data', bytes('2'), { signal }))
  await world.settle()
  control.abort(new Error('called off'))
  assert.equal(await aborted, 'called off')
  await clock.advance(100_000)
  assert.equal(await spent, 'FABRIC_UNREACHABLE')
  assert.deepEqual(alice.mailbox.stats.outbox, [])
})

test('a sender that floods the inbox waits; others always find room; reading makes room again', async () => {
  const world = new MailWorld({ inboxMessagesMax: 100 })
  const { alice, bob, clock } = world
  const carol = world.resident()
  world.way(alice, bob)
  world.way(carol, bob)
  const send = (from: typeof alice) =>
    outcomeOf(from.mailbox.send(bob.keys.agent, 'data', bytes('x'), { receipt: 'stored' }))
  const flood = Array.from({ length: 80 }, () => send(alice))
  await world.settle()
  assert.equal(bob.mailbox.stats.unread.messages, 50)
  assert.equal(await send(carol), 'stored')
  bob.handlers.set('data', (given) => given.end())
  bob.mailbox.handlersChanged()
  await clock.advance(100_000)
  assert.equal((await Promise.all(flood)).filter((level) => level === 'stored').length, 80)
  assert.equal(bob.mailbox.stats.accepted, 81)
})

test('mails that follow each other keep their connections once, and give them up afterwards', async () => {
  const world = new MailWorld()
  const { alice, bob, clock } = world
  world.way(alice, bob)
  const events: string[] = []
  alice.mailbox.addPath({
    name: 'relay',
    reaches: () => ({ isOpen: false, reason: 'closed' }),
    carry: async () => undefined,
    need: () => {
      events.push('kept')
      return { [Symbol.dispose]: () => void events.push('given up') }
    },
  })
  for (let i = 0; i < 3; i += 1) {
    const sent = alice.mailbox.send(bob.keys.agent, 'data', bytes('x'), {})
    await world.settle()
    await sent
  }
  await clock.advance(1000)
  assert.deepEqual(events, ['kept', 'given up'])
})

test('an outbox that is full says so', async () => {
  const world = new MailWorld({ outboxMessagesMax: 2 })
  const { alice, bob } = world
  const send = () =>
    outcomeOf(alice.mailbox.send(bob.keys.agent, 'data', bytes('x'), { receipt: 'none' }))
  assert.deepEqual(
    [await send(), await send(), await send()],
    [undefined, undefined, 'FABRIC_OUTBOX_FULL'],
  )
})

test('what a role may not send is refused for good, and its number holds up nothing', async () => {
  const world = new MailWorld()
  const { alice, bob } = world
  const way = world.way(alice, bob)
  const send = () => outcomeOf(alice.mailbox.send(bob.keys.agent, 'data', bytes('x'), {}))
  world.verdict = 'forbidden'
  way.mishaps.push('unanswered')
  const refused = send()
  await world.settle()
  // It comes again after the lost answer, when the role has changed: the word of the first time stands.
  world.verdict = 'none'
  await world.clock.advance(1000)
  assert.equal(await refused, 'FABRIC_MAIL_FAILED')
  assert.equal(await send(), 'stored')
  assert.equal(bob.mailbox.stats.accepted, 1)
})

test('two calls with one key are one mail, also from a store that forgot the first', async () => {
  const world = new MailWorld()
  const { alice, bob } = world
  world.way(alice, bob)
  const options = { idempotencyKey: 'order 7', receipt: 'stored' } as const
  const send = (from = alice) =>
    from.mailbox.send(bob.keys.agent, 'data', bytes('x'), options).then((receipt) => receipt?.id)
  const [first, second] = await Promise.all([send(), send()])
  assert.deepEqual([await send(), second], [first, first])
  const reborn = world.resident({}, undefined, alice.keys)
  world.way(reborn, bob)
  assert.equal(await send(reborn), first)
  assert.equal(bob.mailbox.stats.accepted, 1)
})

test('forged receipts, and old ones shown again, are named and change nothing', async () => {
  const world = new MailWorld()
  const { alice, bob } = world
  const way = world.way(alice, bob)
  // It has left, and nobody knows whether it arrived.
  way.mishaps.push('lost')
  const sent = alice.mailbox.send(bob.keys.agent, 'data', bytes('x'), { receipt: 'stored' })
  await world.settle()
  way.isOpen = false
  const carol = world.resident()
  const context = { from: alice.keys.agent, to: bob.keys.agent, atMs: 1 }
  const mail = { id: new Uint8Array(16), type: 'data', priority: 'normal', sequence: 1 } as const
  const entry = entryOf({ ...mail, payload: bytes('x') } as never, 'read')
  const faultOf = async (signer: typeof bob, receipts = context) =>
    alice.mailbox.takeReceipts(await signReceipts(signer.keys, receipts, [entry]))
  assert.equal(await faultOf(carol), 'receipt_signer')
  assert.equal(await faultOf(bob), 'receipt_replayed')
  assert.equal(await faultOf(bob, { ...context, from: carol.keys.agent }), 'receipt_other_mail')
  const forged = await signReceipts(bob.keys, context, [entry])
  forged[forged.length - 1] = (forged.at(-1) as number) ^ 1
  assert.equal(alice.mailbox.takeReceipts(forged), 'receipt_signature')
  assert.equal(alice.mailbox.stats.outbox[0]?.messages, 1)
  way.isOpen = true
  assert.equal((await sent)?.level, 'stored')
})

test('urgent mail waits neither for answers nor for handlers of the rest', async () => {
  const world = new MailWorld({ handlersMax: 4 })
  const { alice, bob } = world
  const carried: string[] = []
  const answers: (() => void)[] = []
  alice.mailbox.addPath({
    name: 'direct',
    reaches: () => ({ isOpen: true, reason: 'open' }),
    carry: async (batch) => {
      carried.push(batch.mails[0]?.priority ?? '')
      if (carried.length <= 4) await new Promise<void>((resolve) => void answers.push(resolve))
      return await bob.mailbox.take(batch, () => 'none')
    },
  })
  const seen: string[] = []
  // None of them ends.
  bob.handlers.set('data', (given) => void seen.push(given.mail.priority))
  const send = (priority: 'low' | 'critical') =>
    alice.mailbox.send(bob.keys.agent, 'data', new Uint8Array(300_000), { priority })
  const low = Array.from({ length: 6 }, () => send('low'))
  await world.settle()
  assert.deepEqual(carried, ['low', 'low', 'low', 'low'])
  await send('critical')
  assert.deepEqual([carried.at(-1), seen], ['critical', ['critical']])
  for (const answer of answers) answer()
  await Promise.all(low)
  await world.settle()
  assert.deepEqual(seen, ['critical', 'low', 'low', 'low'])
  await send('critical')
  await world.settle()
  assert.equal(seen.at(-1), 'critical')
})

test('the most urgent mail is handled first, mails of one priority in their order', async () => {
  const world = new MailWorld({ handlersMax: 1 })
  const { alice, bob } = world
  const way = world.way(alice, bob, 'direct', false)
  const order = ['low', 'critical', 'normal', 'high', 'low', 'critical', 'normal', 'high'] as const
  const sent = order.map((priority, i) =>
    alice.mailbox.send(bob.keys.agent, 'data', bytes(`${priority} ${i}`), { priority }),
  )
  way.isOpen = true
  await Promise.all(sent)
  const seen: string[] = []
  bob.handlers.set('data', (given) => {
    seen.push(text(given))
    given.end()
  })
  bob.mailbox.handlersChanged()
  const expected = [
    'critical 1',
    'critical 5',
    'high 3',
    'high 7',
    'normal 2',
    'normal 6',
    'low 0',
    'low 4',
  ]
  assert.deepEqual(seen, expected)
  assert.equal(way.carried[0]?.mails[0]?.priority, 'critical')
})

test('after a restart, mail and receipts still take no other path than the one that hides them', async () => {
  const world = new MailWorld()
  const { alice, bob } = world
  const options = { path: 'mix', receipt: 'none' } as const
  await alice.mailbox.send(bob.keys.agent, 'data', bytes('secret'), options)
  alice.mailbox.answerBy(bob.keys.agent, 'mix')
  alice.mailbox.stop(new Error('the process ends'))
  const again = world.resident({}, alice.store, alice.keys)
  const [direct, mix] = [world.way(again, bob), world.way(again, bob, 'mix', false)]
  again.mailbox.returnReceipts(bob.keys.agent, new Uint8Array(10))
  await world.settle()
  assert.equal(direct.carried.length, 0)
  mix.isOpen = true
  await world.settle()
  assert.equal(mix.carried.flatMap(({ mails }) => mails).length, 2)
  assert.equal(again.store.notes('way/').size, 0, 'nothing is left of mail that has arrived')
})

test('an answer that the receipt has overtaken does not hold up later mail', async () => {
  const world = new MailWorld()
  const { alice, bob } = world
  const carried: number[] = []
  alice.mailbox.addPath({
    name: 'relay',
    reaches: () => ({ isOpen: true, reason: 'open' }),
    carry: async (batch) => {
      carried.push(...batch.mails.map(({ sequence }) => sequence))
      const receipts = await bob.mailbox.take(batch, () => 'none')
      alice.mailbox.takeReceipts(receipts)
      return receipts
    },
  })
  for (const word of ['one', 'two']) {
    void alice.mailbox.send(bob.keys.agent, 'data', bytes(word), { receipt: 'stored' })
    await world.settle()
  }
  assert.deepEqual(carried, [1, 2])
})
