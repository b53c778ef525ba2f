// Contracts in the members of a page.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { contract } from '@myelin/base/contracts'
import { z } from 'zod'
import { openDesk, pagesOf } from './page-scene.ts'

const double = contract({
  name: 'double',
  input: z.object({ count: z.number().default(21) }),
  output: z.number(),
})
const note = contract({ name: 'note', input: z.object({ text: z.string() }) })
const words = contract({ name: 'words', output: z.string() })

test('a page types and checks its calls, handlers, mail and topics by contracts', async (t) => {
  const [desk, page] = [await openDesk(t), await pagesOf(t)()]
  const at = await page.join(await desk.invite({ roles: ['member'] }), { roles: ['member'] })
  for (const agent of [desk, page]) agent.handle(double, ({ payload }) => 2 * payload.count)
  desk.handle(words, function* () {
    yield* ['a', 'b']
  })
  const answer: number = (await page.request(at, double, {})).payload
  assert.equal(answer, 42)
  // @ts-expect-error
  await assert.rejects(page.request(at, double, { count: '1' }), { code: 'FABRIC_PAYLOAD' })
  await assert.rejects(desk.request(page.id, 'double', { count: '1' }), /does not fit.*count/)
  const streamed = await Array.fromAsync(page.requestStream(at, words, undefined))
  assert.equal(streamed.map(({ payload }) => payload.toUpperCase()).join(), 'A,B')

  using inbox = page.mail.inbox({ types: [note] })
  await desk.mail.send(page.id, note, { text: 'mail' })
  assert.equal((await inbox.next())?.payload.text, 'mail')
  using news = page.topics.subscribe('news', { type: note })
  await news.ready
  await desk.topics.publish('news', { text: 'news' }, { type: note })
  assert.equal((await news.next()).value?.payload.text, 'news')
})
