// Letters that wait for a machine leave as soon as a session is open, which an invitation does before its owner counts.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { folderOf } from '@myelin/fixtures/assistants/assistants-scene'
import { eventually } from '@myelin/testkit'
import { restoreTeam } from '../../src/feature/team/restored-team.ts'
import { invite, newOwner, openMachine, reopen, sees, shutsOut } from './team-scene.ts'

const slow = { tags: ['slow'] }

test('a letter to a restored machine arrives after a new invitation', slow, async (t) => {
  const home = join(folderOf(t), 'laptop')
  let laptop = await openMachine(t, 'laptop', newOwner(), { home })
  const pc = await openMachine(t, 'pc', newOwner())
  await invite(laptop, pc)
  await sees(pc, laptop)
  await laptop.agent.close({ drainMs: 0 })
  await restoreTeam(home)
  const { id } = await pc.coder.send({ to: 'coder@laptop', text: 'Hello.' })
  laptop = await reopen(t, laptop)
  await shutsOut(laptop, pc)
  await invite(laptop, pc)
  await eventually(async () => (await laptop.coder.inbox()).letters.length > 0)
  assert.equal((await laptop.coder.inbox()).letters[0]?.id, id)
})
