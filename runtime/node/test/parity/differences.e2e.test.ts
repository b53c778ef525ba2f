// The differences that docs/reference/programs.md#differences-from-createagent lists. Each has to fail the type check, and at run time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { CommonAgent } from '@myelin/node'
import { openAttachedWorld } from '../attach/attached-world.ts'

const refused = { code: 'NODE_DOOR' }

test('what belongs to the owner is refused', async () => {
  await using world = await openAttachedWorld()
  const agent: CommonAgent = world.agent
  // @ts-expect-error
  assert.throws(() => agent.invite(), TypeError)
  // @ts-expect-error
  assert.throws(() => agent.trust.list(), TypeError)
  // @ts-expect-error
  await assert.rejects(agent.cluster.start([]), { code: 'NODE_DOOR_FORBIDDEN' })
  // @ts-expect-error
  await assert.rejects(agent.vault.forget('shop'), { code: 'NODE_DOOR_FORBIDDEN' })
})

test('a read without await is refused', async () => {
  await using world = await openAttachedWorld()
  const agent: CommonAgent = world.agent
  const vault = await agent.vault.open('shop')
  const reads = [agent.peers(), agent.mail.box.deadLetters(), vault.keys()] as const
  // @ts-expect-error
  assert.throws(() => reads[0].length, refused)
  // @ts-expect-error
  assert.throws(() => reads[1].length, refused)
  // @ts-expect-error
  assert.throws(() => reads[2].length, refused)
  // @ts-expect-error
  assert.throws(() => vault.lack, refused)
  await Promise.all(reads)
})

test('a function for the agent to run is refused', async () => {
  await using world = await openAttachedWorld()
  const agent: CommonAgent = world.agent
  // @ts-expect-error
  await assert.rejects(agent.topics.publish('news', new Uint8Array(), { isFor: Boolean }), refused)
  assert.throws(() => agent.handle('*', () => {}), { code: 'FABRIC_TYPE_UNKNOWN' })
  // @ts-expect-error
  assert.throws(() => agent.claims.decide, refused)
})
