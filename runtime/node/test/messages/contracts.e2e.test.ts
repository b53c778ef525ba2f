// Each test runs with an own agent, with one that hosts other programs, and attached.

import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { contract } from '@myelin/base/contracts'
import { attachAgent, type CommonAgent, createAgent, jsonType } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import * as v from 'valibot'
import { z } from 'zod'

const refund = contract({
  name: 'refund',
  input: z.object({
    euros: z.number().transform((euros) => euros * 100),
    note: z.string().default('none'),
  }),
  output: v.object({ cents: v.pipe(v.number(), v.transform(String)) }),
})
const unchecked = contract({ name: 'refund' })
const input = /the input of "refund" does not fit its contract: euros: .*number$/
const answer = /the answer of "refund" does not fit its contract: cents: .*number$/
const bad = { euros: 'all' }

async function openPair(mode: string, isMesh = false) {
  const opened = new AsyncDisposableStack()
  const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'myelin-contracts-')))
  const open = async (name: string): Promise<CommonAgent> => {
    const home = join(path, name)
    const mesh = isMesh ? { mesh: { isOn: true } } : {}
    const options = { name, home, control: mode !== 'own', listen: ['/ip4/127.0.0.1/tcp/0'] }
    const host = opened.use(await createAgent({ ...options, ...mesh }))
    hosts.push(host)
    return mode === 'attached' ? opened.use(await attachAgent({ home })) : host
  }
  const hosts: Awaited<ReturnType<typeof createAgent>>[] = []
  const [bank, shop] = [await open('bank'), await open('shop')]
  await shop.join(await (hosts[0] ?? assert.fail()).invite({ roles: ['member'] }), {
    roles: ['member'],
  })
  return Object.assign(opened, { bank, shop })
}

for (const mode of ['own', 'hosting', 'attached']) {
  test(`${mode}: the name of a built-in type is refused as a name`, async () => {
    await using pair = await openPair(mode)
    const { bank, shop } = pair
    for (const name of ['ping', 'echo', 'status-update', 'forward-data']) {
      const taken = new RegExp(`"${name}" is the name of a built-in message type`)
      const refusal = { code: 'WIRE_TYPE_DUPLICATE', message: taken }
      const own = contract({ name })
      await assert.rejects(shop.request(bank.id, own, { state: 'idle', euros: 1 }), refusal)
      assert.throws(() => bank.handle(own, () => 1), refusal)
      assert.throws(() => shop.types.register(jsonType({ name })), refusal)
      await assert.rejects(shop.request(bank.id, name, { euros: 1 }), taken)
    }
  })

  test(`${mode}: a contract checks the form that travels, and only declared fields leave`, async () => {
    await using pair = await openPair(mode)
    const { bank, shop } = pair
    const user = z.object({ name: z.string() })
    const [declared, open] = [
      contract({ name: 'user', input: user, output: user }),
      contract({ name: 'user' }),
    ]
    const [ann, stored] = [{ name: 'ann' }, { name: 'ann', hash: 'secret' }]
    const seen: unknown[] = []
    const note = (value: unknown) => void seen.push(value)
    await bank.handle(declared, () => stored).ready
    await shop.handle(open, ({ payload }) => note(payload) ?? ann).ready
    note((await shop.request(bank.id, open, ann)).payload)
    await bank.request(shop.id, declared, stored)
    shop.jobs.work(declared, async (job) => {
      await job.child('child', contract({ name: 'child', input: user }), stored)
      return stored
    })
    shop.jobs.work('child', ({ input }) => note(input))
    note(await (await shop.jobs.submit('user', ann)).result())
    await (await shop.jobs.submit(contract({ name: 'child', input: user }), stored)).result()
    assert.deepEqual(seen, Array(5).fill(ann))

    const dated = contract({ name: 'dated', input: z.object({ at: z.date() }) })
    await assert.rejects(shop.send(bank.id, dated, { at: new Date() }), /contract: at: /)
    const counted = contract({ name: 'counted', input: v.object({ n: v.number() }) })
    const refusal = { code: 'FABRIC_PAYLOAD', message: / at n: JSON has no Infinity/ }
    await assert.rejects(shop.send(bank.id, counted, { n: Infinity }), refusal)
  })

  test(`${mode}: each side parses once, and a refusal names its field`, async () => {
    await using pair = await openPair(mode)
    const { bank, shop } = pair
    const handled: unknown[] = []
    await bank.handle(refund, ({ payload, signal }) => {
      handled.push([payload, signal.aborted])
      return { cents: payload.note === 'none' ? payload.euros : ('none' as never) }
    }).ready
    const { payload } = await shop.request(bank.id, refund, { euros: 2 })
    assert.equal(payload.cents satisfies string, '200')
    // @ts-expect-error A wrong input does not compile.
    await assert.rejects(shop.request(bank.id, refund, bad), {
      code: 'FABRIC_PAYLOAD',
      message: input,
    })
    const refused = { code: 'FABRIC_HANDLER_REFUSED', message: input }
    await assert.rejects(shop.request(bank.id, unchecked, bad), refused)
    await assert.rejects(shop.send(bank.id, unchecked, bad, { delivery: 'at-least-once' }), refused)
    assert.deepEqual(handled, [[{ euros: 200, note: 'none' }, false]])
    await assert.rejects(shop.request(bank.id, refund, { euros: 2, note: '' }), {
      ...refused,
      message: answer,
    })
    await shop.handle(unchecked, () => ({ cents: 'none' })).ready
    await assert.rejects(bank.request(shop.id, refund, { euros: 2 }), {
      code: 'FABRIC_PAYLOAD',
      message: answer,
    })
  })

  test(`${mode}: each value of a streamed answer is checked, and nothing is a value`, async () => {
    await using pair = await openPair(mode)
    const { bank, shop } = pair
    let hasEnded = false
    await bank.handle(refund, async function* ({ payload }) {
      try {
        yield* [{ cents: payload.euros }, { cents: 'none' as never }, { cents: 3 }]
      } finally {
        hasEnded = true
      }
    }).ready
    const parts = shop.requestStream(bank.id, refund, { euros: 1 })
    assert.deepEqual((await parts.next()).value?.payload, { cents: '100' })
    await assert.rejects(parts.next(), { message: answer })
    assert.ok(hasEnded)
    const reset = contract({ name: 'reset', input: z.void(), output: z.void() })
    await bank.handle(reset, () => {}).ready
    assert.equal((await shop.request(bank.id, reset, undefined)).payload, undefined)
  })

  test(`${mode}: a slow asynchronous schema keeps the order of messages`, async () => {
    await using pair = await openPair(mode)
    const { bank, shop } = pair
    const slow = z.number().refine((ms) => new Promise((done) => setTimeout(done, ms, ms > 0)))
    const tick = contract({ name: 'tick', input: slow })
    const reader = bank.messages(tick)
    await bank.peers()
    await assert.rejects(shop.sendMany(bank.id, tick, [1, 0]), { code: 'FABRIC_PAYLOAD' })
    await Promise.all([40, 1, 20].map((ms) => shop.send(bank.id, tick, ms)))
    await shop.send(bank.id, 'tick', 0)
    await shop.broadcast(tick, 2)
    for (const ms of [40, 1, 20, 2]) assert.equal((await reader.next()).value?.payload, ms)
  })

  test(`${mode}: refused mail is a dead letter at once, for a handler and for a reader`, async () => {
    await using pair = await openPair(mode)
    const { bank, shop } = pair
    const handling = bank.handle(refund, () => assert.fail('the handler has run'))
    await handling.ready
    await assert.rejects(
      shop.mail.send(bank.id, unchecked, bad, { receipt: 'read' }),
      /handler-refused/,
    )
    handling[Symbol.dispose]()
    await bank.peers()
    await shop.mail.send(bank.id, unchecked, bad)
    await shop.mail.send(bank.id, refund, { euros: 3 })
    using inbox = bank.mail.inbox({ types: [refund] })
    assert.equal((await inbox.next())?.payload.euros, 300)
    assert.equal((await bank.mail.box.deadLetters()).length, 2)
  })

  test(`${mode}: a subscription gets only the publications that fit`, async () => {
    await using pair = await openPair(mode)
    const { bank, shop } = pair
    const handled: number[] = []
    await bank.topics.subscribe('paid', ({ payload }) => handled.push(payload.euros), {
      type: refund,
    }).ready
    using reader = bank.topics.subscribe('paid', { type: refund })
    await reader.ready
    await shop.topics.publish('paid', bad, { type: unchecked })
    // @ts-expect-error A wrong input does not compile.
    await assert.rejects(shop.topics.publish('paid', bad, { type: refund }), { message: input })
    await shop.topics.publish('paid', { euros: 4 }, { type: refund })
    assert.equal((await reader.next()).value?.payload.euros, 400)
    await eventually(() => handled.length > 0)
    assert.deepEqual(handled, [400])
  })

  test(`${mode}: a pool of the mesh takes a contract`, async () => {
    await using pair = await openPair(mode, true)
    const [bank, shop] = [pair.bank.mesh ?? assert.fail(), pair.shop.mesh ?? assert.fail()]
    await bank.serve('banks', refund, ({ payload }) => ({ cents: payload.euros })).ready
    const ask = () => shop.anycast('banks', refund, { euros: 5 })
    await eventually(() => ask().then(Boolean, () => false))
    assert.equal((await ask()).payload.cents, '500')
    await assert.rejects(shop.anycast('banks', unchecked, bad), { message: input })
  })
}

test('a handler with a wrong output does not compile, and a registered codec stays', async () => {
  await using agent = await createAgent()
  const codec = jsonType({ name: 'refund' })
  agent.types.register(codec)
  // @ts-expect-error The handler returns the input of the output's schema.
  agent.handle(refund, () => ({ cents: '1' }))
  assert.equal(agent.types.get('refund'), codec)
})
