// The compiler does most of this test.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type * as fabric from '../src/fabric.ts'
import { type AgentMail, type AgentTopics, contract, createAgent } from '../src/index.ts'

test('the published types of mail and topics take contracts', async () => {
  await using agent = await createAgent({ name: 'ann', listen: ['/memory/contract-types'] })
  await using sender = await createAgent({ name: 'ben', listen: [] })
  await sender.join(await agent.invite())
  const note = contract({ name: 'note' })
  const mail: AgentMail = agent.mail satisfies fabric.AgentMail
  const topics: AgentTopics = agent.topics satisfies fabric.AgentTopics
  const inbox = mail.inbox({ types: [note] })
  using _ = topics.subscribe('news', () => {}, { type: note })
  await topics.publish('news', 1, { type: note, ifUnheard: 'ignore' })
  await (sender.mail as AgentMail).send(agent.id, note, 'hello')
  for await (const { payload } of inbox) return assert.equal(payload, 'hello')
})
