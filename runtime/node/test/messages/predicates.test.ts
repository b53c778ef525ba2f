import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAgent, jsonType } from '@myelin/node'
import { schemaType } from '@myelin/wire'
import { z } from 'zod'

const noes = [z.never().safeParse, async () => true] as never[]

async function openPair() {
  const opened = new AsyncDisposableStack()
  const logger = { child: () => logger, log: () => {} }
  const bank = opened.use(await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'], logger }))
  const shop = opened.use(await createAgent())
  await shop.join(await bank.invite({ roles: ['member'] }), { roles: ['member'] })
  return Object.assign(opened, { bank, shop })
}

test('a failed parse or a promise passes no check of a message type', () => {
  for (const accepts of noes) {
    assert.equal(jsonType({ name: 'refund', accepts }).decode(Uint8Array.of(49)).ok, false)
    const schema = { euros: { accepts, expects: 'a number', isOptional: false } }
    const type = schemaType<{ euros: number }>({ name: 'refund', schema })
    assert.throws(() => type.encode({ euros: 1 }), { code: 'WIRE_PAYLOAD_INVALID' })
  }
})

test('a failed parse or a promise chooses no subscriber and no sender of mail', async () => {
  await using pair = await openPair()
  const { bank, shop } = pair
  await bank.topics.subscribe('prices', () => {}).ready
  await shop.mail.send(bank.id, 'json', 1)
  for (const no of noes) {
    const options = { type: 'json', isFor: no, ifUnheard: 'ignore' } as const
    assert.equal((await shop.topics.publish('prices', 1, options)).delivered, 0)
    using inbox = bank.mail.inbox({ from: no })
    assert.equal(await inbox.next({ timeoutMs: 0 }), undefined)
  }
})

test('the caller learns that it was the answer that did not pass accepts', async () => {
  await using pair = await openPair()
  const vote = jsonType({ name: 'vote', accepts: (value) => typeof value === 'string' })
  for (const agent of [pair.bank, pair.shop]) agent.types.register(vote)
  pair.bank.handle('vote', () => 1)
  await assert.rejects(pair.shop.request(pair.bank.id, 'vote', 'Hamlet'), {
    code: 'FABRIC_HANDLER_FAILED',
    message: /its answer does not fit/,
  })
})
