// Groups on the second day: removal of a peer, restore, the end.

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemClock as clock } from '@myelin/base/system'
import { groups } from '@myelin/groups/feature'
import { createAgent, localControl, restoreFolder, saveFolder } from '@myelin/node'
import { eventually } from '@myelin/testkit'

test('an admin removes a removed peer, a restore names the group, and the end leaves it', {
  tags: ['slow'],
}, async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'myelin-groups-'))
  t.after(() => rmSync(root, { recursive: true }))
  const home = join(root, 'bob')
  await using ann = await createAgent({ listen: [`/memory/${randomUUID()}`] })
  await using bob = await createAgent({ home, listen: [`/memory/${randomUUID()}`] })
  await using cem = await createAgent()
  const team = await ann.groups.create('team')
  const enter = async (guest: typeof ann) => {
    await team.invite(guest.id)
    await eventually(async () => (await guest.groups.invitations()).length > 0)
    await guest.groups.join('team')
  }
  for (const guest of [bob, cem]) {
    await guest.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
    await enter(guest)
  }
  const has = (id: string) => team.members.some(({ agent }) => agent === id)
  const removal = await localControl({ agent: ann, clock }).call('trust-remove', { agent: cem.id })
  assert.deepEqual([removal.ended?.[0]?.name, removal.remaining, has(cem.id)], ['team', [], false])
  const atBob = await bob.groups.open('team')
  await eventually(() => atBob.epoch === team.epoch)
  const lines = (await bob.features.health()).filter(({ about }) => about === 'groups')
  assert.deepEqual(
    lines.map(({ check, state }) => [check, state]),
    [
      ['step', 'ok'],
      ['admin', 'ok'],
    ],
  )

  await saveFolder({ folder: home, target: join(root, 'saved') })
  const { todo } = await restoreFolder({ from: join(root, 'saved'), folder: join(root, 'again') })
  assert.match(
    todo.join('\n'),
    new RegExp(`team .*group invite ${team.id} ${bob.id}" at ${ann.id}`),
  )

  await assert.rejects(ann.features.end(groups), /last admin.*myelin group forget/)
  await bob.features.end(groups)
  await eventually(() => !has(bob.id))
  await ann.send(bob.id, 'group-frame', Uint8Array.of(1, 5), { receipt: 'read' })
  assert.deepEqual(
    readdirSync(home).filter((name) => /^groups.*(?<!lock)$/.test(name)),
    [],
  )
  await enter(bob)
  assert.ok(has(bob.id))
})
