import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { TaskBoard } from '../../../examples/task-board/board.ts'

const listen = ['/ip4/127.0.0.1/tcp/0']

test('two agents share a board, and one goes on without the other', async () => {
  await using alice: NodeAgent = await createAgent({ name: 'alice', listen })
  await using bob: NodeAgent = await createAgent({ name: 'bob', listen })
  await bob.join(await alice.invite())
  const ours = await TaskBoard.open(alice, 'release')
  await ours.add('1', 'write the notes')
  await ours.add('2', 'run the tests')
  await ours.share(bob.id)
  await bob.vault.join('release')
  const theirs = await TaskBoard.open(bob, 'release')
  await alice.disconnect(bob.id)
  assert.equal(await theirs.take(), '1')
  await theirs.finish('1')
  await bob.connect(alice.id)
  await eventually(() => ours.tasks().get('1')?.state === 'done')
  assert.equal(ours.doneBy(bob.id), 1)
  assert.equal(await ours.take(), '2')
  await eventually(() => theirs.tasks().get('2')?.by === alice.id)
  await assert.rejects(theirs.finish('2'), /another agent/)
})
