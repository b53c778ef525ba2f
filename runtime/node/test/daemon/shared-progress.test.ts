import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAgent, shareProgress } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { ProgressBoard } from '../../../daemon/src/service/shared-progress.ts'

test('an agent shows how far the long work of others is, until it is old news', async () => {
  await using laptop = await createAgent({ name: 'laptop', listen: ['/memory/progress'] })
  await using server = await createAgent({ name: 'server' })
  let nowMs = 0
  using board = new ProgressBoard(laptop, () => nowMs)
  await server.join(await laptop.invite({ roles: ['member'] }), { roles: ['member'] })
  // The topics of a peer have arrived when it answers.
  await server.sessions.ping(laptop.id)
  for (const progress of [0.25, 0.5])
    await shareProgress(server, { state: 'busy', taskId: 'training', progress })
  await eventually(() => board.list(nowMs)[0]?.progress === 0.5)
  const [work, ...others] = board.list(nowMs)
  assert.deepEqual([work?.agent, work?.work, others], [server.id, 'training', []])
  nowMs = 2 * 3_600_000
  assert.deepEqual(board.list(nowMs), [])
})
