// A command can open a home without the settings by which its agent trusts a member.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

test('a message that is opened while nothing vouches for its sender arrives later', {
  tags: ['slow'],
}, async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'myelin-lapse-'))
  await using ann = await createAgent({ name: 'ann', listen: ['/ip4/127.0.0.1/tcp/0'] })
  const team = await ann.groups.create('team')
  const startBob = () => createAgent({ name: 'bob', home: home.path, listen: [] })
  {
    await using bob = await startBob()
    await bob.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
    await team.invite(bob.id)
    await eventually(async () => (await bob.groups.invitations()).length > 0)
    await bob.groups.join('team')
  }
  {
    // While the groups cannot be opened, the frame stays in the mailbox.
    using lock = new DatabaseSync(join(home.path, 'groups.sqlite'))
    lock.exec('PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE')
    await using bob = await startBob()
    await bob.connect(ann.id)
    await team.send('note', Uint8Array.of(7))
    await ann.send(bob.id, 'data', Uint8Array.of(0), { receipt: 'stored' })
    await bob.trust.lapse(ann.id)
  }
  await using bob = await startBob()
  const group = await bob.groups.open('team')
  // Nothing shows that a frame was put off.
  await sleep(2000)
  assert.deepEqual(group.gaps, [])
  await bob.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
  assert.deepEqual([...((await group.messages().next()).value?.payload ?? [])], [7])
})
