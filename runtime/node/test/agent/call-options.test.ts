// What becomes of options that a call does not have. call-options.e2e.test.ts tries every call.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type TestContext, test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { createAgent, localControl } from '@myelin/node'
import { eventually } from '@myelin/testkit'

async function scene(t: TestContext) {
  const ann = await createAgent({ name: 'ann', listen: [`/memory/options-${t.name.length}`] })
  const bob = await createAgent()
  t.after(() => Promise.all([ann.close(), bob.close()]))
  await bob.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
  const heard: unknown[] = []
  ann.handle('json', ({ payload }) => void heard.push(payload))
  ann.handle('data', ({ payload }) => void heard.push(payload))
  const warnings: string[] = []
  t.mock.method(process, 'emitWarning', (text: string) => void warnings.push(text))
  return { ann, bob, heard, warnings }
}

test('nothing is sent without a guarantee that was asked for', async (t) => {
  const { ann, bob, heard } = await scene(t)
  const calls = {
    send: (options: never) => bob.send(ann.id, 'json', 1, options),
    sendMany: (options: never) => bob.sendMany(ann.id, 'json', [1], options),
    request: (options: never) => bob.request(ann.id, 'json', 1, options),
    requestStream: (options: never) => bob.requestStream(ann.id, 'json', 1, options).next(),
    stream: (options: never) => bob.stream(ann.id, 'json', options),
    broadcast: (options: never) => bob.broadcast('json', 1, options),
  }
  const wishes = [
    { path: 'onion' },
    { Path: 'circuit' },
    { route: 'circuit' },
    { onion: true },
    { idempotencyKey: 'a' },
    { delivery: 'exactly-once' },
    { reciept: 'stored' },
    { isFor: () => false },
  ]
  for (const [name, call] of Object.entries(calls))
    for (const wish of wishes)
      await assert.rejects(
        call(wish as never),
        { code: 'FABRIC_OPTION' },
        `${name} ${Object.keys(wish)}`,
      )
  await assert.rejects(
    bob.mail.send(ann.id, 'json', 1, { idempotency_key: 'a' } as never),
    /did you mean "idempotencyKey"/,
  )
  await assert.rejects(bob.mail.send(ann.id, 'json', 1, { path: 'tor' } as never), /path must be/)
  await assert.rejects(bob.mail.send(ann.id, 'json', 1, { receipt: null as never }), /receipt must/)
  await using control = localControl({ agent: bob, clock: systemClock })
  for (const wish of [{ path: 'onion' }, { idempotencyKey: 'a' }] as const)
    await assert.rejects(
      control.call('send', { to: ann.id, type: 'data', payload: new Uint8Array(), ...wish }),
      /add a receipt/,
    )
  await bob.sessions.ping(ann.id)
  assert.deepEqual(heard, [])
})

test('an unknown name, a value of another type and a time without effect are refused', async (t) => {
  const { ann, bob, heard } = await scene(t)
  const request = (options: object) => bob.request(ann.id, 'json', 1, options)
  await assert.rejects(request({ timeout: 1 }), /no option "timeout"; did you mean "timeoutMs"/)
  await assert.rejects(request({ timeoutMs: '5000' }), /timeoutMs must be a number/)
  await assert.rejects(bob.mail.send(ann.id, 'json', 1, { ttl: 1 } as never), /"ttlMs"/)
  await assert.rejects(bob.send(ann.id, 'json', 1, { ttlMs: 1 }), { code: 'FABRIC_OPTION' })
  await assert.rejects(bob.connect(ann.id, 5000 as never), /takes its options as an object/)
  await bob.sessions.ping(ann.id)
  assert.deepEqual(heard, [])
})

test('an option without a value counts as absent', async (t) => {
  const { ann, bob, heard, warnings } = await scene(t)
  await bob.send(ann.id, 'json', 1, { path: 'direct', signal: null, other: undefined } as never)
  await bob.mail.send(ann.id, 'json', 2, { delivery: 'at-least-once', receipt: 'read' } as never)
  assert.deepEqual([heard, warnings], [[1, 2], []])
})

test('a misspelt role makes no member', async () => {
  await using other = await createAgent()
  await assert.rejects(other.invite({ roles: null as never }), { code: 'NODE_JOIN' })
  await assert.rejects(
    createAgent({ trust: [{ name: 'x' } as never] }),
    /agent must be an agent id/,
  )
  const trust = [{ agent: other.id, role: 'worker' }]
  await assert.rejects(createAgent({ trust }), /did you mean "roles"/)
})

test('the setting request.timeoutMs limits the requests of a program', async (t) => {
  const { ann } = await scene(t)
  await using hasty = await createAgent({ request: { timeoutMs: 5 } })
  await hasty.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
  ann.handle('echo', ({ signal }) => once(signal, 'abort'))
  await assert.rejects(hasty.request(ann.id, 'echo', new Uint8Array(1)), /no response within 5 ms/)
})

test('a job or a message can be passed as options for its signal, whatever data it holds', async (t) => {
  const { ann, bob, heard } = await scene(t)
  const forward = async (word: unknown, options: { readonly signal: AbortSignal }) => {
    await bob.send(ann.id, 'json', word, options)
    await bob.request(ann.id, 'json', word, options)
    await bob.mail.send(ann.id, 'json', word, options)
    await bob.broadcast('json', word, options)
    return word
  }
  bob.jobs.work('mix', (job) => forward(job.input, job))
  bob.handle('json', (message) => forward(message.payload, message))
  for (const word of ['onion', 'mix', 'Circuit']) {
    const job = await bob.jobs.submit('mix', word, { attempts: 1 })
    assert.equal(await job.result(), word)
    assert.equal((await ann.request(bob.id, 'json', word)).payload, word)
  }
  await eventually(() => heard.length === 3 * 2 * 4)
})
