// Messages that reach a feature at a bad moment: while the agent is composed, or while the feature opens or ends.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { type AnyFeature, defineFeature, registerBytes } from '@myelin/feature'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

let places = 0
const place = () => [`/memory/feature-windows-${++places}`]

const inside = defineFeature({ name: 'inside', open: ({ fabric: { mailbox } }) => ({ mailbox }) })

/** Returns a home whose agent has confirmed mail, and has stopped before any handler got it. */
async function homeWithUnread(
  t: TestContext,
  mails: readonly (readonly [type: string, payload: unknown])[],
): Promise<string> {
  const home = mkdtempSync(join(tmpdir(), 'myelin-feature-windows-'))
  t.after(() => rmSync(home, { recursive: true, force: true }))
  await using ann = await createAgent({ home, listen: place(), features: [inside] })
  const { mailbox } = await ann.features.open(inside)
  await using bob = await createAgent()
  await bob.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
  for (const [type, payload] of mails) {
    for (const agent of [ann, bob]) registerBytes(agent, type)
    mailbox.limitHandler(type, () => false)
    await bob.send(ann.id, type, payload, { receipt: 'none' })
  }
  await eventually(() => mailbox.stats.unread.messages === mails.length)
  return home
}

test('an agent that starts with an unread frame of a group closes without a fault', async (t) => {
  const home = await homeWithUnread(t, [['group-frame', Uint8Array.of(1)]])
  const agent = await createAgent({ home, features: [inside] })
  const { mailbox } = await agent.features.open(inside)
  await eventually(() => mailbox.stats.unread.messages === 0)
  await agent.close()
})

test('an agent that starts with an unread proposal can still decide', async (t) => {
  const proposal = { id: '0011223344556677', topic: 'x', value: Uint8Array.of(1), forMs: 60_000 }
  const home = await homeWithUnread(t, [['cluster-proposal', proposal]])
  await using agent = await createAgent({ home })
  agent.cluster.judge('own', () => true)
  const { outcome } = await agent.cluster.propose('own', Uint8Array.of(1), { level: 'gossip' })
  assert.equal(outcome, 'accepted')
})

test('unread mail opens a feature only when it is attached, and keeps its order', async (t) => {
  const numbers = Array.from({ length: 40 }, (_, number) => number)
  const home = await homeWithUnread(
    t,
    numbers.map((number) => ['first', Uint8Array.of(number)]),
  )
  const heard: unknown[] = []
  const given: unknown[] = []
  const late: AnyFeature = {
    name: 'late',
    messageTypes: ['first', 'second'],
    attach: async () => ({ mark: 'attached' }),
    open({ handle }, { mark }) {
      given.push(mark)
      handle<Uint8Array>('first', ({ payload }) => void heard.push(payload[0]))
      handle('second', () => {})
      return {}
    },
  }
  await using _agent = await createAgent({ home, features: [late] })
  await eventually(() => heard.length === numbers.length)
  assert.deepEqual([given, heard], [['attached'], numbers])
})

test('a message that arrives while a feature ends is not overtaken by one that arrives while it opens again', async () => {
  const [closed, reopened] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const heard: unknown[] = []
  let opened = 0
  let isClosing = false
  const counter = defineFeature({
    name: 'counter',
    messageTypes: ['count'],
    async open({ handle }) {
      handle<Uint8Array>('count', ({ payload }) => void heard.push(payload[0]))
      if (++opened > 1) await reopened.promise
      const close = () => {
        isClosing = true
        return closed.promise
      }
      return { end() {}, close }
    },
  })
  await using ann = await createAgent({ features: [counter], listen: place() })
  await using bob = await createAgent({ features: [counter] })
  await bob.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
  const send = async (number: number) => {
    await bob.send(ann.id, 'count', Uint8Array.of(number))
    await bob.sessions.ping(ann.id)
  }
  const ending = ann.features.end(counter)
  await eventually(() => isClosing)
  await send(1)
  closed.resolve()
  await ending
  await send(2)
  reopened.resolve()
  await eventually(() => heard.length === 2)
  assert.deepEqual(heard, [1, 2])
})
